// Package pretrained holds the network that ships with the program. A cluster forecasts
// with it until it has a model of its own, and training starts from it. The README names
// the series and the command that it was made with.
package pretrained

import (
	_ "embed"
	"sync"

	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/forecast/nowcast"
)

//go:generate go run ./generate
//go:generate go run ./generate/nowcast
//go:generate go run ./generate/reader

//go:embed weights.safetensors
var file []byte

// Encoded returns the weights as a safetensors file.
func Encoded() []byte { return file }

// Weights returns the weights. They must not be changed.
var Weights = decoded(network.Decode, file)

//go:embed nowcast.safetensors
var nowcastFile []byte

// Nowcast returns the weights that forecast the next minutes. They must not be changed.
var Nowcast = decoded(nowcast.Decode, nowcastFile)

func decoded[W any](decode func([]byte) (W, error), data []byte) func() W {
	return sync.OnceValue(func() W {
		w, err := decode(data)
		if err != nil {
			panic(err) // the file is part of the program, and the tests read it
		}
		return w
	})
}
