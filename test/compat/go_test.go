//go:build compat

package compat

import (
	"bytes"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

const module = "github.com/self-scaling/self-scaling"

// private matches the packages that no other program imports.
var private = regexp.MustCompile(`^` + module + `/(cmd|test|charts)/|/(internal|generate)(/|$)`)

func TestExportedGo(t *testing.T) {
	var paths []string
	for path := range strings.FieldsSeq(string(output(t, goCommand(t, *source, "list", "./...")))) {
		if !private.MatchString(path) {
			paths = append(paths, path)
		}
	}
	files := token.NewFileSet()
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes, Dir: *source, Fset: files}, paths...)
	check(t, err)
	if packages.PrintErrors(loaded) > 0 {
		t.FailNow()
	}
	var all []*types.Package
	today := map[string]*types.Package{}
	for _, p := range loaded {
		all, today[p.PkgPath] = append(all, p.Types), p.Types
	}
	eachRelease(t, func(t *testing.T, r release) {
		bundle := r.recorded(t, "go.export", func() []byte {
			if offered, err := os.ReadFile(r.path("packages.txt")); err == nil { // the first release offered only some
				all = nil
				for name := range strings.FieldsSeq(string(offered)) {
					all = append(all, today[module+"/"+name])
				}
			}
			var b bytes.Buffer
			check(t, gcexportdata.WriteBundle(&b, files, all))
			return b.Bytes()
		})
		released, err := gcexportdata.ReadBundle(bytes.NewReader(bundle), token.NewFileSet(), map[string]*types.Package{})
		check(t, err)
		var breaks []string
		for _, p := range released {
			name := "go " + strings.TrimPrefix(p.Path(), module+"/")
			if today[p.Path()] == nil {
				breaks = append(breaks, name+": is gone")
				continue
			}
			for _, c := range apidiff.Changes(p, today[p.Path()]).Changes {
				if !c.Compatible {
					breaks = append(breaks, name+": "+strings.ReplaceAll(c.Message, module+"/", ""))
				}
			}
		}
		t.Logf("%d packages", len(released))
		r.forbids(t, breaks)
	})
}

func TestAProgramAgainstMovedPackages(t *testing.T) {
	eachRelease(t, func(t *testing.T, r release) {
		program := must(filepath.Abs(r.path("program.go")))
		if _, err := os.Stat(program); err != nil {
			t.Skip("no package of this release has moved")
		}
		r.holds(t, "program", facts{"program.go prints": strings.ReplaceAll(string(output(t, goCommand(t, *source, "run", program))), "\n", "; ")})
	})
}
