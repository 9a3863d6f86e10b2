//go:build minio

package minio

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	minioclient "github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// program is an S3 server.
type program struct {
	ready string // path that answers 200 once the server serves
	// command returns the arguments and the environment of a server.
	command func(*testing.T, *server) (args, env []string)
}

// programs are the servers by their names.
var programs = map[string]program{
	"minio": {
		ready: "/minio/health/ready",
		command: func(t *testing.T, s *server) (args, env []string) {
			return []string{"server", "--quiet", "--address", s.address, "--console-address", freeAddress(t), s.data},
				[]string{"MINIO_ROOT_USER=" + s.user, "MINIO_ROOT_PASSWORD=" + s.password, "MINIO_BROWSER=off", "MINIO_UPDATE=off"}
		},
	},
	"versitygw": {
		ready: "/health",
		command: func(t *testing.T, s *server) (args, env []string) {
			// Without a folder of accounts, it answers an unknown access key with
			// HTTP status 404.
			return []string{"--quiet", "--port", s.address, "--health", "/health", "--iam-dir", t.TempDir(), "posix", s.data},
				[]string{"ROOT_ACCESS_KEY_ID=" + s.user, "ROOT_SECRET_ACCESS_KEY=" + s.password}
		},
	},
}

// binary returns the path of a server's program. The test cluster's toolbox installs or builds it.
func binary(t *testing.T, name string) string {
	t.Helper()
	var log bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "go", "run", "../cluster", "path", name)
	cmd.Stderr = &log
	folder, err := cmd.Output()
	if err != nil {
		t.Fatalf("getting %s: %v: %s", name, err, &log)
	}
	return filepath.Join(strings.TrimSpace(string(folder)), name)
}

// server is a running program.
type server struct {
	program
	name                string
	path, data, address string
	user, password      string
	cmd                 *exec.Cmd
	output              bytes.Buffer
}

// newServer starts a server that is stopped when the test ends, with a bucket
// named "store".
func newServer(t *testing.T, name string) *server {
	t.Helper()
	p, ok := programs[name]
	if !ok {
		t.Fatalf("server must be one of %q, but is %q", slices.Sorted(maps.Keys(programs)), name)
	}
	s := &server{program: p, name: name, path: binary(t, name), data: t.TempDir(), address: freeAddress(t), user: rand.Text(), password: rand.Text()}
	s.start(t)
	t.Cleanup(func() {
		s.stop(syscall.SIGTERM)
		if t.Failed() {
			t.Logf("output of %s:\n%s", s.name, s.output.String())
		}
	})
	c, err := minioclient.New(s.address, &minioclient.Options{Creds: credentials.NewStaticV4(s.user, s.password, "")})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.MakeBucket(t.Context(), "store", minioclient.MakeBucketOptions{}); err != nil {
		t.Fatal(err)
	}
	return s
}

// start starts the server and waits until it is ready.
func (s *server) start(t *testing.T) {
	t.Helper()
	args, env := s.command(t, s)
	s.cmd = exec.Command(s.path, args...)
	s.cmd.Env = append(os.Environ(), env...)
	s.cmd.Stdout, s.cmd.Stderr = &s.output, &s.output
	if err := s.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.address+s.ready, nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := http.DefaultClient.Do(r)
		if err == nil {
			answer.Body.Close()
			if answer.StatusCode == http.StatusOK {
				return
			}
		}
		select {
		case <-ctx.Done():
			s.stop(syscall.SIGKILL)
			t.Fatalf("%s is not ready: %s", s.name, s.output.String())
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// stop ends the server and waits for its end.
func (s *server) stop(signal syscall.Signal) {
	s.cmd.Process.Signal(signal)
	s.cmd.Wait()
}

// url returns the URL of a store below a prefix.
func (s *server) url(prefix string) string {
	return fmt.Sprintf("s3://store/%s?endpoint=%s&insecure=true&timeout=20s", prefix, s.address)
}

// freeAddress returns a loopback address that nobody listened on a moment ago.
func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}
