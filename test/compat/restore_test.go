//go:build compat

package compat

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/store/forecasts"
)

func TestABackupOfARunningStoreIsRestored(t *testing.T) {
	dir, restored := release("testdata/releases/2017ea0").store(t), t.TempDir()
	questions := func(dir string) (answers []byte) {
		for _, q := range []string{"history", "forecast", "models show current"} {
			answers = append(answers, run(t, dir, "selfscale "+q+" --store store -o json")...)
		}
		return answers
	}
	at := stored
	cycle := func(dir string) {
		at += time.Hour
		writeUsage(t, dir, 11)
		step(t, dir, "collector -history usage.csv -backfill 6h", at)
		step(t, dir, "inference", at)
	}
	cycle(dir)
	before, archive := questions(dir), filepath.Join(dir, "store.tar")
	documented := regexp.MustCompile(`-cf store.tar (.*)`).FindSubmatch(must(os.ReadFile("../../docs/upgrade-backup-uninstall.md")))
	for folder := range strings.FieldsSeq(string(documented[1])) {
		output(t, exec.Command("tar", "-C", filepath.Join(dir, "store"), "-rf", archive, folder))
		cycle(dir)
	}

	check(t, os.Mkdir(filepath.Join(restored, "store"), 0o777))
	output(t, exec.Command("tar", "-C", filepath.Join(restored, "store"), "-xf", archive))
	if after := questions(restored); !bytes.Equal(before, after) {
		t.Errorf("the restored store answers\n%s\nwant\n%s", after, before)
	}
	cycle(restored)
	set, _, err := forecasts.Latest(t.Context(), open(t, restored))
	check(t, err)
	if !set.DataUntil.Equal(origin.Add(at)) || !set.Decisions[0].Reason.HasFloor() {
		t.Errorf("with data until %s, the restored store decides %+v", set.DataUntil, set.Decisions[0])
	}
}
