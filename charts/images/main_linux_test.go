package main

import (
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestAPushedImageHasAProgramThatRuns(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("DOCKER_CONFIG", dir)
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	to := server.Listener.Addr().String() + "/team"
	var said strings.Builder
	if err := run(t.Context(), []string{"-push", to, "-tag", "mine", "dataset"}, &said); err != nil || !strings.Contains(said.String(), "image.registry="+to) {
		t.Fatalf("%v: %s", err, &said)
	}
	image := must(remote.Image(must(name.NewTag(to + "/dataset:mine"))))
	if user := must(image.ConfigFile()).Config.User; user != "65532:65532" || validate.Image(image) != nil {
		t.Errorf("the image has the user %q: %v", user, validate.Image(image))
	}
	unpack := exec.Command("tar", "-xC", dir)
	unpack.Stdin = mutate.Extract(image)
	must(unpack.Output())
	if got := string(must(exec.Command(filepath.Join(dir, "bin/dataset"), "-version").Output())); !strings.HasPrefix(got, "dataset mine") {
		t.Errorf("the program says %q", got)
	}
	if !x509.NewCertPool().AppendCertsFromPEM(must(os.ReadFile(filepath.Join(dir, "etc/ssl/certs/ca-certificates.crt")))) {
		t.Error("the image trusts nobody")
	}
}

func TestALoadedImageHasTheNameThatTheChartAsksFor(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	asked := regexp.MustCompile(`\S+/dataset:\S+`).Find(must(os.ReadFile(root + "/test/chart/testdata/workflows.yaml")))
	tag, digests := must(name.NewTag(string(asked))), map[string]bool{}
	for tool, want := range map[string]string{"kind": "load image-archive --name edge", "minikube": "image load --profile edge"} {
		script := fmt.Sprintf("#!/bin/sh\ntest \"$1 $2 $4 $5\" = %q && cp \"$3\" \"$0.tar\"\n", want)
		if err := os.WriteFile(filepath.Join(dir, tool), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := run(t.Context(), []string{"-load", tool, "-cluster", "edge", "dataset"}, io.Discard); err != nil {
			t.Fatal(err)
		}
		digests[must(must(tarball.ImageFromPath(filepath.Join(dir, tool+".tar"), &tag)).Digest()).Hex] = true
	}
	if len(digests) != 1 {
		t.Errorf("two builds differ: %v", digests)
	}
}

func TestWrongArguments(t *testing.T) {
	for args, want := range map[string]string{
		"selfscale -load kind":        "one of -push, -load and -save",
		"-load k3d":                   `-load must be kind or minikube, but is "k3d"`,
		"-save here":                  "-save must be an absolute folder",
		"-push 127.0.0.1:1 -arch x86": `but is "x86"`,
		"-push 127.0.0.1:1 server":    `selfscale, trainer, but is "server"`,
		"-push http://127.0.0.1:1":    "-push and -tag must make a name",
	} {
		if err := run(t.Context(), strings.Fields(args), io.Discard); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s gives %v, want %s", args, err, want)
		}
	}
}
