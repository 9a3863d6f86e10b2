package history

import (
	"fmt"
	"io"
	"time"
)

// The limits of a file. docs/reference/inputs.md states them.
const (
	// maxSpan is the longest time that a file may cover. In a longer file a year is probably
	// wrong.
	maxSpan       = 800 * 24 * time.Hour
	maxComponents = 50_000
	// maxMinutes limits the components times the minutes that the file covers.
	maxMinutes = 1_000_000_000
	// maxParts limits the pods and containers.
	maxParts = 1_000_000
	// maxUnsorted limits the rows that are sorted in memory.
	maxUnsorted = 20_000_000
	// maxValue limits one value in JSON, such as the numbers of a series, in bytes.
	maxValue = 40 << 20
	// A compressed file may hold freelyUnpacked bytes. Beyond that, it may hold maxRatio times
	// its size, up to maxUnpacked. Measurements shrink to about a tenth.
	freelyUnpacked = 128 << 20
	maxRatio       = 300
	maxUnpacked    = 128 << 30
)

// exceeded is the error of a reader whose input is beyond a limit.
type exceeded string

func (e exceeded) Error() string { return string(e) }

// meter counts the bytes that are read.
type meter struct {
	io.Reader
	bytes int64
}

func (m *meter) Read(p []byte) (int, error) {
	n, err := m.Reader.Read(p)
	m.bytes += int64(n)
	return n, err
}

// unpacking reads the content of a compressed file up to its limit.
type unpacking struct {
	plain  meter
	packed *meter
}

func (u *unpacking) Read(p []byte) (int, error) {
	switch n := u.plain.bytes; {
	case n > maxUnpacked:
		return 0, exceeded(fmt.Sprintf("must unpack to at most %d GiB, but has more", maxUnpacked>>30))
	case n > freelyUnpacked && n > maxRatio*u.packed.bytes:
		return 0, exceeded(fmt.Sprintf("must unpack to at most %d MiB or %d times its size, but its first %d bytes hold %d MiB: if that is right, unpack it first",
			freelyUnpacked>>20, maxRatio, u.packed.bytes, n>>20))
	}
	return u.plain.Read(p)
}
