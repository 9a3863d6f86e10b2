//go:build compat

package compat

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

var (
	record = flag.String("record", "", "`name` of a release to record, instead of comparing with all releases")
	source = flag.String("source", "../..", "`folder` with the sources")
	bin    = flag.String("programs", "", "`folder` for the programs, which a later run need not link again")
)

func TestMain(m *testing.M) {
	flag.Parse()
	if *bin == "" {
		dir, err := os.MkdirTemp("", "compat")
		if err != nil {
			panic(err)
		}
		defer os.RemoveAll(dir)
		*bin = dir
	}
	m.Run()
}

// must returns a value that only a broken machine withholds.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var build = sync.OnceValue(func() error {
	cmd := exec.Command("go", "build", "-o", *bin+string(filepath.Separator), "./cmd/...")
	cmd.Dir = *source
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the programs: %w\n%s", err, out)
	}
	return nil
})

// command returns a command line of one of our programs. It finds no cluster.
func command(t *testing.T, dir, line string) *exec.Cmd {
	t.Helper()
	check(t, build())
	words := strings.Fields(line)
	cmd := exec.CommandContext(t.Context(), filepath.Join(*bin, words[0]), words[1:]...)
	cmd.Dir, cmd.Env = dir, []string{"KUBECONFIG=" + os.DevNull, "HOME=" + dir, "TMPDIR=" + t.TempDir()}
	return cmd
}

// output returns what a command prints. The command must succeed.
func output(t *testing.T, cmd *exec.Cmd) []byte {
	t.Helper()
	var log bytes.Buffer
	cmd.Stderr = &log
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &log)
	}
	return out
}

func run(t *testing.T, dir, line string) []byte {
	t.Helper()
	return output(t, command(t, dir, line))
}

// answer is [run] for a command line that an earlier release may not know. It then returns nil.
func answer(t *testing.T, dir, line string) []byte {
	t.Helper()
	if *record == "" {
		return run(t, dir, line)
	}
	out, err := command(t, dir, line).Output()
	if err != nil {
		t.Logf("not recorded: %s: %v", line, err)
		return nil
	}
	return out
}

func goCommand(t *testing.T, dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir = dir
	return cmd
}
