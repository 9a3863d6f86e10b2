//go:build compat

package compat

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestCommandsAndFlags(t *testing.T) {
	f, dir := facts{}, t.TempDir()
	f.addCommand(t, dir, "")
	for _, program := range []string{"api", "collector", "dataset", "trainer", "inference", "controller", "controller restore", "controller report", "controller check"} {
		_, flags, _ := strings.Cut(string(answer(t, dir, program+" -help")), "\nFlags")
		for _, m := range regexp.MustCompile(`(?m)^  (-[\w-]+)`).FindAllStringSubmatch(flags, -1) {
			f[program+" "+m[1]] = anything
		}
	}
	f.addOldSpellings(t, dir)
	eachRelease(t, func(t *testing.T, r release) { r.holds(t, "commands", f) })
}

// oldSpellings are the flags of releases that the help no longer shows.
var oldSpellings = []string{"--timezone", "--file-timezone", "--times", "--hold", "--format", "--level", "--installation", "--namespace"}

// flagInError finds today's name of a flag in the complaint about its missing or invalid value.
var flagInError = regexp.MustCompile(`^selfscale: (--[\w-]+) must (have a value|be true or false)`)

// addOldSpellings adds the commands and flags that work although the help hides them. Each has the facts of today's name.
func (f facts) addOldSpellings(t *testing.T, dir string) {
	f.addCommand(t, dir, " services")
	f.addCommand(t, dir, " balance")
	for name := range maps.Clone(f) {
		if !strings.HasPrefix(name, "selfscale ") || strings.Contains(name, " -") {
			continue
		}
		for _, old := range oldSpellings {
			if _, shown := f[name+" "+old]; shown {
				continue
			}
			for _, form := range []string{old, old + "=?"} {
				complaint, _ := command(t, dir, name+" --help "+form).CombinedOutput()
				if today := flagInError.FindSubmatch(complaint); today != nil {
					f[name+" "+old] = f[name+" "+string(today[1])]
				}
			}
		}
	}
}

var flagWithDefault = regexp.MustCompile(`(?m)^ +(?:-\w, )?(--[\w-]+) .*\(default ([^ ]+)\)$`)

// addCommand adds a command of selfscale, and those below it. Completion knows all flags.
func (f facts) addCommand(t *testing.T, dir, path string) {
	name := "selfscale" + path
	f[name] = anything
	for _, flag := range regexp.MustCompile(`(?m)^-[\w-]+`).FindAll(run(t, dir, "selfscale __complete"+path+" -"), -1) {
		f[name+" "+string(flag)] = anything
	}
	help := regexp.MustCompile(`\n {8,}`).ReplaceAllString(string(run(t, dir, name+" --help")), " ") // one line for each flag
	for _, m := range flagWithDefault.FindAllStringSubmatch(help, -1) {
		f[name+" "+m[1]] = m[2]
	}
	if !strings.Contains(help, "[command]") {
		return
	}
	below := command(t, dir, "selfscale __complete"+path)
	below.Args = append(below.Args, "")
	for _, sub := range regexp.MustCompile(`(?m)^[a-z][\w-]*`).FindAllString(string(output(t, below)), -1) {
		if sub != "help" && sub != "completion" {
			f.addCommand(t, dir, path+" "+sub)
		}
	}
}

// Users copy the profiles that ship, and these name all plugins.
func TestProfilesAndPlugins(t *testing.T) {
	eachRelease(t, func(t *testing.T, r release) {
		dir := t.TempDir()
		writeUsage(t, dir, 2)
		step(t, dir, "collector -history usage.csv", 2*day)
		for i, name := range []string{"default.yaml", "classic.yaml"} {
			profile := r.recorded(t, name, func() []byte {
				return must(os.ReadFile(must(filepath.Glob(filepath.Join(*source, "*/plugins/profiles", name)))[0]))
			})
			check(t, os.WriteFile(filepath.Join(dir, name), profile, 0o666))
			step(t, dir, "inference -profile "+name, 2*day+time.Duration(i)*time.Minute)
			if out := run(t, dir, "selfscale forecast --store store -o csv"); !bytes.Contains(out, []byte("Floor")) {
				t.Errorf("%s decides no floor:\n%s", name, out)
			}
		}
		check(t, os.WriteFile(filepath.Join(dir, "odd.yaml"), []byte("{name: odd, interval: 15m, horizon: 24h, plugins: [Odd]}"), 0o666))
		refusal, _ := command(t, dir, "selfscale run --history usage.csv --out result --profile odd.yaml").CombinedOutput()
		_, known, _ := strings.Cut(string(refusal), "known are:")
		f := facts{}
		for _, name := range regexp.MustCompile(`[A-Z]\w+`).FindAllString(known, -1) {
			f["plugin "+name] = anything
		}
		r.holds(t, "plugins", f)
	})
}

// addTable adds the columns of CSV: their places, and the sizes of their numbers.
func (f facts) addTable(t *testing.T, prefix string, table []byte) {
	t.Helper()
	rows, err := csv.NewReader(bytes.NewReader(table)).ReadAll()
	check(t, err)
	if len(rows) == 0 {
		return
	}
	for i, name := range rows[0] {
		f[fmt.Sprintf("%s column %d", prefix, i+1)] = name
		var numbers []any
		for _, row := range rows[1:] {
			if n, err := strconv.ParseFloat(row[i], 64); err == nil {
				numbers = append(numbers, n)
			}
		}
		f[prefix+" column "+name] = roughly(numbers)
	}
}

func TestKeysAndUnitsOfOutput(t *testing.T) {
	f, dir := facts{}, t.TempDir()
	writeUsage(t, dir, 9)
	run(t, dir, "selfscale run --history usage.csv --out result")
	for _, entry := range must(os.ReadDir(filepath.Join(dir, "result"))) {
		name := "selfscale run writes " + entry.Name()
		f[name] = anything
		if filepath.Ext(name) == ".csv" {
			f.addTable(t, name, must(os.ReadFile(filepath.Join(dir, "result", entry.Name()))))
		}
	}
	for _, line := range []string{
		"selfscale run --history usage.csv --out other -o",
		"selfscale report --history usage.csv --price-core-hour 0.03 -o",
		"selfscale replay --history usage.csv --target 60 -o",
		"selfscale backtest --data usage.csv --origins 1 --format",
		"selfscale forecast --store result/store -o",
		"selfscale forecast store/shop/cart --store result/store -o",
		"selfscale history --store result/store -o",
		"selfscale history store/shop/cart --store result/store -o",
	} {
		f.add(t, line+" json", answer(t, dir, line+" json"), roughly)
		f.addTable(t, line+" csv", answer(t, dir, line+" csv"))
	}
	f.ignoreValues(`(?i)^selfscale backtest .*(ms|millis\w*|seconds|bytes|mib|processors|cpus|cores)$`) // of the machine
	eachRelease(t, func(t *testing.T, r release) { r.holds(t, "output", f) })
}

// ignoreValues makes the facts whose keys match promise nothing but their existence.
func (f facts) ignoreValues(pattern string) {
	matches := regexp.MustCompile(pattern).MatchString
	for key := range f {
		if matches(key) {
			f[key] = anything
		}
	}
}
