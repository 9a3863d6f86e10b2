package tiers

import (
	"os/exec"
	"strings"
	"testing"
)

// With other flags, Go compiles each package again.
func TestTiersAndTargetsCompileWithTheSameFlags(t *testing.T) {
	const show = `printenv CGO_ENABLED GOFLAGS`
	run := func(program string, args ...string) string {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("the tiers need bash and make")
		}
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Dir = root
		cmd.Env = append(cmd.Environ(), "CGO_ENABLED=1", "GOFLAGS=-other", "MAKEFLAGS=")
		cmd.Stdin = strings.NewReader("flags:\n\t@" + show + "\n")
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v", cmd, err)
		}
		return string(out)
	}
	ofTiers := run("bash", "-c", ". .ci/tier; "+show, ".ci/run")
	ofTargets := run("make", "--no-print-directory", "-f", "Makefile", "-f", "-", "flags")
	if ofTiers != ofTargets || !strings.Contains(ofTiers, "-trimpath") {
		t.Errorf("the tiers have the flags\n%s\nand the targets\n%s", ofTiers, ofTargets)
	}
}
