//go:build compat

package compat

import (
	"archive/zip"
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"
)

const (
	day = 24 * time.Hour
	// stored is the length of the usage in the store of a release.
	stored = 10 * day
)

// origin is the start of the made-up usage.
var origin = time.Date(2026, 4, 6, 0, 0, 0, 0, time.UTC)

// writeUsage writes usage.csv: two components by the minute, one with a wave and one with office hours.
func writeUsage(t *testing.T, dir string, days int) {
	noise := rand.New(rand.NewPCG(1, 2))
	b := []byte("time,namespace,service,component,cpu,memory,replicas,cpu_request,memory_request\n")
	for minute := range days * 24 * 60 {
		at := origin.Add(time.Duration(minute) * time.Minute)
		usage := []float64{2.5 - 1.5*math.Cos(2*math.Pi*float64(minute)/(24*60)), .6}
		if at.Hour() >= 7 && at.Hour() < 18 {
			usage[1] = 3.5
		}
		for i, name := range []string{"web", "cart"} {
			b = fmt.Appendf(b, "%s,store,shop,%s,%.2f,%d,%.0f,0.25,134217728\n",
				at.Format(time.RFC3339), name, usage[i]*(.9+.2*noise.Float64()), int(80+25*usage[i])<<20, math.Ceil(usage[i]/.175))
		}
	}
	check(t, os.WriteFile(filepath.Join(dir, "usage.csv"), b, 0o666))
}

func storeURL(dir string) string { return "file://" + filepath.Join(dir, "store") }

// step runs a step at a time after the origin. Steps of the same time are one run.
func step(t *testing.T, dir, line string, at time.Duration) {
	t.Helper()
	run(t, dir, fmt.Sprintf("%s -store %s -run run-%.0f -now %s", line, storeURL(dir), at.Minutes(), origin.Add(at).Format(time.RFC3339)))
}

func train(t *testing.T, dir string, at time.Duration) {
	t.Helper()
	for _, line := range []string{"dataset", "trainer -shard 00000", "trainer -commit"} {
		step(t, dir, line, at)
	}
}

// newStore has the programs write a store with every kind of record, and returns it as a ZIP file.
// A rollback holds the first of its two models.
func newStore(t *testing.T) []byte {
	dir := t.TempDir()
	writeUsage(t, dir, 10)
	check(t, os.WriteFile(filepath.Join(dir, "policy.yaml"), []byte("maxReplicas: 40"), 0o666))
	step(t, dir, "collector -history usage.csv", stored-day)
	train(t, dir, stored-day)
	for at := stored - day + time.Hour; at <= stored-day+7*time.Hour; at += time.Hour {
		step(t, dir, "collector -history usage.csv -backfill 1h", at)
		step(t, dir, "inference -policy policy.yaml", at)
	}
	step(t, dir, "collector -history usage.csv -backfill 17h", stored)
	train(t, dir, stored)
	if _, err := os.Stat(filepath.Join(*source, "store/daily")); err == nil { // the first release has no such records
		output(t, goCommand(t, *source, "run", must(filepath.Abs("testdata/night.go")), filepath.Join(dir, "store"), origin.Add(stored).Format(time.RFC3339)))
	}
	step(t, dir, "inference -policy policy.yaml", stored)
	run(t, dir, "controller report -run run-14400 -status Succeeded -pipeline full -store "+storeURL(dir))
	run(t, dir, "selfscale models rollback 1 --hold --reason test --store store")

	var b bytes.Buffer
	w := zip.NewWriter(&b)
	check(t, w.AddFS(os.DirFS(filepath.Join(dir, "store"))))
	check(t, w.Close())
	return b.Bytes()
}

// store returns a folder whose subfolder store is a copy of the release's store.
func (r release) store(t *testing.T) string {
	if _, err := os.Stat(r.path("store.zip")); err != nil && *record != "" {
		check(t, os.WriteFile(r.path("store.zip"), newStore(t), 0o666))
	}
	files, err := zip.OpenReader(r.path("store.zip"))
	check(t, err)
	defer files.Close()
	dir := t.TempDir()
	check(t, os.CopyFS(filepath.Join(dir, "store"), files))
	return dir
}
