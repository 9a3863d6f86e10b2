package serve

import (
	"slices"
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
)

func TestAllowedHostsApplyOnEveryAddress(t *testing.T) {
	for _, tt := range []struct {
		listen        string
		allowed, want []string
	}{
		{"0.0.0.0:8080", nil, nil},
		{"0.0.0.0:8080", []string{"localhost"}, []string{"localhost"}},
		{"127.0.0.2:8080", nil, []string{"localhost", "127.0.0.1", "::1", "127.0.0.2"}},
		{"127.0.0.1:8080", []string{"scaling.test"}, []string{"scaling.test"}},
	} {
		s := &server{options: cli.ServeOptions{Listen: tt.listen, AllowedHosts: tt.allowed}, world: &world{}}
		if got := s.hosts(); !slices.Equal(got, tt.want) {
			t.Errorf("on %s with the allowed hosts %q, the server answers to %q, want %q", tt.listen, tt.allowed, got, tt.want)
		}
	}
}
