package serve_test

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/serve"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/schemas"
)

// smallVolume repeats the test in a process with mounts of its own, and returns "". In that process,
// it returns a folder of 1 MiB.
func smallVolume(t *testing.T) string {
	const variable = "SELFSCALING_TEST_VOLUME"
	if folder := os.Getenv(variable); folder != "" {
		if err := syscall.Mount("tmpfs", folder, "tmpfs", 0, "size=1m"); err != nil {
			t.Skip(err)
		}
		return folder
	}
	cmd := exec.Command("/proc/self/exe", "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), variable+"="+t.TempDir())
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	switch out, err := cmd.CombinedOutput(); {
	case cmd.ProcessState == nil, bytes.Contains(out, []byte("--- SKIP")):
		t.Skipf("this system lets nobody mount a small disk: %v %s", err, out)
	case err != nil:
		t.Fatalf("%v: %s", err, out)
	}
	return ""
}

func TestOnAFullVolumeFloorsAreGivenBackAndRoomIsMade(t *testing.T) {
	folder := smallVolume(t)
	if folder == "" {
		return
	}
	cluster := clustertest.New(t, clustertest.Kinds()...)
	cluster.Load("self-scaling", `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: web
  annotations:
    self-scaling.github.io/component: default/shop/web
    self-scaling.github.io/floor: "7"
    self-scaling.github.io/user-min-replicas: "2"
    self-scaling.github.io/expires: "2020-01-01T00:00:00Z"
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 7, maxReplicas: 9}
`)
	kubeconfig, old := filepath.Join(t.TempDir(), "kubeconfig"), filepath.Join(folder, "data/old")
	if err := errors.Join(os.WriteFile(kubeconfig, []byte(cluster.Kubeconfig()), 0o600), os.Mkdir(filepath.Dir(old), 0o777),
		os.WriteFile(old, make([]byte, 1<<20), 0o666), os.Chtimes(old, time.Time{}, time.Now().Add(-3*time.Hour))); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		retention string
		swept     bool
	}{{"", false}, {"{grace: 2h}", true}} {
		_, said, stop := run(t, cli.ServeOptions{Data: folder, Retention: tt.retention, Auth: cli.AuthNone, ClusterOptions: cli.ClusterOptions{Kubeconfig: kubeconfig}})
		for limit := time.Now().Add(2 * time.Minute); ; time.Sleep(20 * time.Millisecond) {
			_, err := os.Stat(old)
			hpa := cluster.YAML("horizontalpodautoscalers", "default", "web")
			if strings.Contains(hpa, "minReplicas: 2") && strings.Contains(said.String(), "has 0 of 1 MiB free") && (err != nil) == tt.swept {
				break
			}
			if time.Now().After(limit) {
				t.Fatalf("%+v: the old file: %v\n%s\n%s", tt, err, hpa, said)
			}
		}
		if err := stop(); err != nil {
			t.Fatal(err)
		}
	}
	for _, retention := range []string{"30d", "{decision: 99h}", "{forecasts: 1h}"} {
		o := cli.ServeOptions{Data: folder, Retention: retention, Listen: "127.0.0.1:0", ClusterOptions: cli.ClusterOptions{Kubeconfig: kubeconfig}}
		if err := serve.Run(t.Context(), o, cli.Console{Out: os.Stdout, Log: os.Stdout}, "v1"); schemas.CodeOf(err) != schemas.CodeInvalidConfig || !strings.Contains(err.Error(), "retention") {
			t.Errorf("--retention %s gives %v", retention, err)
		}
	}
}
