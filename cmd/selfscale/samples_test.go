package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/docsample"
)

var rewrite = flag.Bool("rewrite", false, "write the real numbers into the samples of the manual")

// origin is what the command of a sample needs in order to run.
type origin int

const (
	elsewhere  origin = iota // a cluster, or the demo, whose samples test/demo checks
	fromFile                 // usage.csv and manifests.yaml
	fromServer               // selfscale serve --demo
)

func originOf(s *docsample.Sample) origin {
	args := s.Args()
	switch {
	case slices.Contains(args, "usage.csv"), strings.HasPrefix(s.Command, "cat advice/"):
		return fromFile
	case strings.HasPrefix(s.Command, "curl -s "+defaultServer):
		return fromServer
	case args == nil, strings.HasPrefix(filepath.Base(s.Page), "tutorial"), strings.Contains(fmt.Sprint(s.Command, s.Lines), "shop"):
		return elsewhere // shop is the namespace of all examples on a cluster
	case slices.Contains([]string{"demo", "ui", "doctor"}, args[0]):
		return elsewhere
	}
	return fromServer
}

func samplesFrom(t *testing.T, o origin) []docsample.Sample {
	t.Helper()
	pages, err := docsample.Pages("../..")
	if err != nil {
		t.Fatal(err)
	}
	all, err := docsample.Read(pages...)
	all = slices.DeleteFunc(all, func(s docsample.Sample) bool { return originOf(&s) != o })
	if err != nil || len(all) < 4 {
		t.Fatalf("the manual has only the samples %v (%v)", all, err)
	}
	return all
}

// selfscale returns a command that prints as it does on a terminal of the default width.
func selfscale(t *testing.T, dir, server string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "selfscale", args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "COLUMNS=", "SELFSCALE_SERVER="+server)
	return cmd
}

// printed returns what a command prints. A failure shows in that text, so that no sample matches it.
func printed(cmd *exec.Cmd) string {
	out, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Sprintf("%s(%v)\n", out, err)
	}
	return string(out)
}

func TestSamplesOfReportsAreRealOutput(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	writeShop(t, dir)
	outputs := map[string]string{}
	run := func(args ...string) string {
		key := strings.Join(args, " ")
		if outputs[key] == "" {
			outputs[key] = printed(selfscale(t, dir, "", args...))
		}
		return outputs[key]
	}
	for _, s := range samplesFrom(t, fromFile) {
		var output string
		if name, ok := strings.CutPrefix(s.Command, "cat "); ok {
			said := run("report", "--history", "usage.csv", "--hpa", "manifests.yaml", "--write", "advice")
			data, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				t.Fatalf("%v\n%s", err, said)
			}
			output = string(data)
		} else {
			output = run(s.Args()...)
		}
		if *rewrite {
			if err := s.Rewrite(output); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Compare(output); err != nil {
			t.Errorf("%v\nTo update the numbers, run go test ./cmd/selfscale -run Samples -args -rewrite, and then check the text around the sample.", err)
		}
	}
}

// writeShop writes two weeks of usage, and the manifests, of the workloads in the manual's reports: web jumps
// each morning, search rises slowly, and mail requests far more than it uses.
func writeShop(t *testing.T, dir string) {
	t.Helper()
	var usage, manifests strings.Builder
	usage.WriteString("time,service,component,cpu,memory,cpu_request,memory_request,oom_kills\n")
	from := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	for at := from; at.Before(from.AddDate(0, 0, 14)); at = at.Add(time.Minute) {
		web := 1 + .1*float64(at.Minute()%5)
		if h := at.Hour(); h >= 8 && h < 18 {
			web += 8
		}
		search := 6 + 3*math.Sin(2*math.Pi*at.Sub(from).Hours()/24)
		fmt.Fprintf(&usage, "%[1]s,shop,web,%.1[2]f,,500m,1Gi,\n%[1]s,shop,search,%.2[3]f,,500m,1Gi,\n%[1]s,shop,mail,0.3,,1,1Gi,\n", at.Format(time.RFC3339), web, search)
	}
	for name, cpu := range map[string]string{"web": "500m", "search": "500m", "mail": "1"} {
		fmt.Fprintf(&manifests, shopManifest, name, cpu)
	}
	for name, text := range map[string]string{"usage.csv": usage.String(), "manifests.yaml": manifests.String()} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

const shopManifest = `---
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s, namespace: shop}
spec:
  template:
    spec:
      containers: [{name: app, resources: {requests: {cpu: "%[2]s", memory: 1Gi}}}]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: %[1]s, namespace: shop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: %[1]s}
  minReplicas: 3
  maxReplicas: 40
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]
`

// A quoted message is compared by its runs of plain words. The first word of a run may come from another string.
func TestTroubleshootingQuotesRealMessages(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/troubleshooting.md")
	if err != nil {
		t.Fatal(err)
	}
	source := shippedSource(t)
	quotes := regexp.MustCompile("(?ms)^```text\n(.*?)^```|^\\| `([^`\n]+)`").FindAllStringSubmatch(string(page), -1)
	if len(quotes) < 30 {
		t.Fatalf("the page has only %d quotes", len(quotes))
	}
	plainWords := regexp.MustCompile(`(?m)(?:^| )([a-z]+(?: [a-z]+){2,})(?:$|[ ,:;])`)
	for _, quote := range quotes {
		for _, run := range plainWords.FindAllStringSubmatch(quote[1]+quote[2], -1) {
			if _, rest, _ := strings.Cut(run[1], " "); !strings.Contains(source, rest) {
				t.Errorf("troubleshooting.md quotes %q, which no program and no template prints", run[1])
			}
		}
	}
}

// shippedSource returns the text of all Go files but the tests, and of the chart's templates.
func shippedSource(t *testing.T) string {
	t.Helper()
	var all strings.Builder
	err := filepath.WalkDir("../..", func(path string, entry fs.DirEntry, err error) error {
		isGo := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if err != nil || entry.IsDir() || !isGo && filepath.Base(filepath.Dir(path)) != "templates" {
			return err
		}
		data, err := os.ReadFile(path)
		all.Write(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}

const defaultServer = "http://127.0.0.1:8080"

// inShadow is the workload that the manual shows in mode Shadow.
const inShadow = "crane/input12"

// The clock of the demo server runs, so its samples are compared without their numbers.
func TestSamplesOfTheDemoServerAreRealOutput(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs a server for simulated days; the samples of reports are a quick case")
	}
	t.Parallel()
	dir := t.TempDir()
	server, greeting := serveDemo(t, dir)
	run := func(s *docsample.Sample) string {
		switch args := s.Args(); {
		case args == nil:
			return get(t, strings.Replace(strings.Fields(s.Command)[2], defaultServer, server, 1))
		case args[0] == "serve":
			return greeting
		default:
			return printed(selfscale(t, dir, server, args...))
		}
	}
	if out, err := selfscale(t, dir, server, "manage", inShadow, "--mode", "Shadow").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var reading, changing []docsample.Sample
	for _, s := range samplesFrom(t, fromServer) {
		if args := s.Args(); args != nil && slices.Contains([]string{"manage", "pause", "resume"}, args[0]) {
			changing = append(changing, s)
		} else {
			reading = append(reading, s)
		}
	}
	deadline := time.Now().Add(3 * time.Minute) // only ends a wait for what never comes
	for _, samples := range [][]docsample.Sample{reading, changing} {
		for len(samples) > 0 {
			late := time.Now().After(deadline)
			for i := range samples {
				output := run(&samples[i])
				samples[i].Tick(output)
				if err := samples[i].Mismatch(output); err != nil && late {
					t.Error(err)
				}
			}
			samples = slices.DeleteFunc(samples, func(s docsample.Sample) bool { return late || len(s.Lines) == 0 })
			time.Sleep(100 * time.Millisecond)
		}
	}
}

// serveDemo starts the demo server for the length of a test. It returns its URL and its first line.
func serveDemo(t *testing.T, dir string) (url, greeting string) {
	t.Helper()
	cmd := selfscale(t, dir, "", "serve", "--demo", "--speed", "1800", "--listen", "127.0.0.1:0")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test's context kills it
	greeting, err = bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("selfscale serve does not listen: %v", err)
	}
	return regexp.MustCompile(`http://[^/]+`).FindString(greeting), greeting
}

// get returns an answer of the REST API with one member on each line, as jq prints it.
func get(t *testing.T, url string) string {
	t.Helper()
	answer, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	var indented bytes.Buffer
	if err != nil || json.Indent(&indented, body, "", "  ") != nil {
		t.Fatalf("GET %s: %s (%v)", url, body, err)
	}
	// jq may show a member as the last one, without its comma.
	return indented.String() + strings.ReplaceAll(indented.String(), ",\n", "\n")
}
