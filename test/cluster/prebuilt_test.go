package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The fake micromamba has every package but "absent". Its program is a copy of this test.
const fakeMicromamba = `#!/bin/sh
for last; do :; done
case $last in absent=*) echo "nothing provides $last" >&2; exit 1 ;; esac
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin" && cp "$PROGRAM" "$2/bin/program"
`

func TestAPackageThatCannotBeHadStopsNoOther(t *testing.T) {
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "micromamba"), []byte(fakeMicromamba), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", folder+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("PROGRAM", os.Args[0])
	box := toolbox{dir: t.TempDir(), log: t.Logf}
	absent := tool{name: "first", version: "v2.0.0", prebuilt: conda("absent", "v1.0.0", "program")}
	present := tool{name: "second", version: "v2.0.0", prebuilt: conda("present", "v1.0.0", "program")}

	box.install(t.Context(), []tool{absent, present})

	missing, err := box.missing([]tool{absent, present})
	if err != nil || len(missing) != 1 || missing[0].name != "first" {
		t.Errorf("left to build from the sources: %v (error %v), want only the first", missing, err)
	}
	for tool, want := range map[tool]string{absent: "first-v2.0.0/first", present: "second-v1.0.0/second"} {
		if got := box.path(tool); got != filepath.Join(box.dir, want) {
			t.Errorf("%s is at %s, want %s", tool.name, got, want)
		}
	}
}

func TestTheProgramsOfAnAPIServerArePrebuilt(t *testing.T) {
	all, err := named(defaultArgo, append([]string{"minio"}, withoutNode...))
	if err != nil {
		t.Fatal(err)
	}
	for _, tool := range all {
		if tool.prebuilt.pkg == "" {
			t.Errorf("%s has no package, so .ci/run would compile it", tool.name)
		}
	}
}

func TestAnUnknownProgramIsRefused(t *testing.T) {
	_, err := named(defaultArgo, []string{"etcd", "minoi"})
	if err == nil || !strings.Contains(err.Error(), `"minoi"`) || !strings.Contains(err.Error(), "minio") {
		t.Errorf("the error is %v, want one with the wrong name and the known ones", err)
	}
}
