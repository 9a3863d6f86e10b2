//go:build compat

package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The sources name all metrics, also those that a server shows only after a rare event.
func TestMetricsAndAnnotations(t *testing.T) {
	f, sources := facts{}, os.DirFS(*source)
	annotation := regexp.MustCompile(`"(self-scaling\.github\.io/[a-z-]+)"`)
	check(t, fs.WalkDir(sources, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasPrefix(path, "test/") {
			return err
		}
		text := string(must(fs.ReadFile(sources, path)))
		for _, m := range annotation.FindAllStringSubmatch(text, -1) {
			f["annotation "+m[1]] = anything
		}
		if strings.Contains(text, "client_golang/prometheus") {
			for node := range ast.Preorder(must(parser.ParseFile(token.NewFileSet(), path, text, 0))) {
				if call, ok := node.(*ast.CallExpr); ok {
					f.addMetric(call)
				}
			}
		}
		return nil
	}))
	eachRelease(t, func(t *testing.T, r release) { r.holds(t, "names", f) })
}

var makesMetric = regexp.MustCompile(`^(?:new)?(counter|gauge|histogram|desc)(?:vec|func)?$`)

// addMetric adds the metric that a call makes, if any. Its texts are the name, the help and the labels.
func (f facts) addMetric(call *ast.CallExpr) {
	name, _ := call.Fun.(*ast.Ident)
	if s, ok := call.Fun.(*ast.SelectorExpr); ok {
		name = s.Sel
	}
	kind := makesMetric.FindStringSubmatch(strings.ToLower(name.String()))
	var texts []string
	ast.Inspect(call, func(n ast.Node) bool {
		if s, ok := n.(*ast.BasicLit); ok && s.Kind == token.STRING {
			texts = append(texts, must(strconv.Unquote(s.Value)))
		}
		_, isFunc := n.(*ast.FuncLit)
		return !isFunc
	})
	if kind == nil || slices.IndexFunc(texts, func(s string) bool { return strings.Contains(s, " ") }) != 1 {
		return
	}
	metric := "metric selfscaling_" + strings.TrimPrefix(texts[0], "selfscaling_")
	f[metric] = strings.Replace(kind[1], "desc", "gauge", 1)
	for _, label := range texts[2:] {
		f[metric+" label "+label] = anything
	}
}
