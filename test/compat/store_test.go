//go:build compat

package compat

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/filebucket"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/models"
	"github.com/self-scaling/self-scaling/workflows"
)

// open opens the store in a folder. None of its heads may count as damaged.
func open(t *testing.T, dir string) *artifact.Store {
	store := artifact.New(must(filebucket.New(filepath.Join(dir, "store"))), artifact.Options{
		OnInvalidHead: func(h artifact.InvalidHead) {
			t.Errorf("head %d of %s is passed over: %v", h.Number, h.Pipeline, h.Err)
		},
	})
	t.Cleanup(func() { store.Close() })
	return store
}

// unwrap returns the list of an answer that has nothing else. The first release printed lists alone.
func unwrap(document []byte) []byte {
	var members map[string]json.RawMessage
	if json.Unmarshal(document, &members) == nil && len(members) == 1 && members["items"] != nil {
		return members["items"]
	}
	return document
}

func TestStoreGivesTheSameAnswers(t *testing.T) {
	eachRelease(t, func(t *testing.T, r release) {
		f, dir := facts{}, r.store(t)
		for _, question := range []string{
			"history", "history store/shop/cart", "history store/shop/web --resource memory",
			"forecast", "forecast store/shop/cart", "forecast store/shop/web --resource memory",
			"models list", "models show current", "models show 2", "models compare 1 2",
		} {
			f.add(t, "stored "+question, unwrap(answer(t, dir, "selfscale "+question+" --store store -o json")), butSentences)
		}
		url, until := serveStore(t, dir), "to="+origin.Add(stored).Format(time.RFC3339)
		for _, route := range []string{
			"decisions?limit=100", "models", "models/line", "accuracy", "balance", "runs/run-14400",
			"forecasts/store/shop/cart", "forecasts/store/shop/web?resource=custom", "history/store/shop/cart?" + until, "history/store/shop/web?" + until,
		} {
			if _, err := os.Stat(filepath.Join(dir, "store/heads/daily")); err != nil && route == "accuracy" {
				continue // without daily tables, the server computes it by and by
			}
			f.add(t, "GET /v1/"+route, get(url+"/v1/"+route), butSentences)
		}
		for _, question := range []string{"services", "decisions", "explain store/shop/cart", "balance", "runs run-14400"} {
			f.add(t, "selfscale "+question, answer(t, dir, "selfscale "+question+" -o json --server "+url), roughly)
		}
		var pipelines []struct {
			Name       string
			Parameters []struct{ Name string }
		}
		check(t, json.Unmarshal(unwrap(get(url+"/v1/pipelines")), &pipelines))
		for _, p := range pipelines {
			for _, parameter := range p.Parameters {
				f["pipeline "+p.Name+" parameter "+parameter.Name] = anything
			}
		}
		f.ignoreValues(`^stored forecast .*[rR]eplicas$`) // computed, and not stored
		r.holds(t, "answers", f)
	})
}

// lost names the values of a stored record that today's type does not give back.
func lost[T any](t *testing.T, kind string, stored []byte) []string {
	var v T
	check(t, json.Unmarshal(stored, &v))
	was, is := facts{}, facts{}
	was.add(t, "record "+kind, stored, exactly)
	is.add(t, "record "+kind, must(json.Marshal(&v)), exactly)
	return was.breaks(is)
}

// decode reads a file, and returns the number of its rows and what is lost of them.
func decode(t *testing.T, store *artifact.Store, f artifact.File, data []byte) (rows int, breaks []string) {
	var err error
	switch rows = int(f.Rows); f.Schema {
	case "model.v1":
		breaks = lost[schemas.Model](t, f.Schema, data)
	case "daily.v1":
		breaks = lost[daily.Table](t, f.Schema, data)
	case "run.v1":
		breaks = lost[workflows.Run](t, f.Schema, data)
	case "weights.safetensors":
		_, err = network.Decode(data)
	case "weights.minute-1":
		rows, err = decodeWeights(t, store, f)
	case "dataset/1":
		_, err = columnar.DecodeDataset(f.Key, data)
	case "decisions.v1":
		rows = 0
		err = columnar.ScanDecisions(f.Key, data, func(row columnar.DecisionRow) error {
			rows, breaks = rows+1, append(breaks, lost[schemas.Decision](t, f.Schema, []byte(row.Record))...)
			return nil
		})
	case "forecasts.v1", "metricforecasts.v1":
		rows = 0
		err = columnar.ScanForecasts(f.Key, data, func(*schemas.Forecast) error { rows++; return nil })
	default:
		var set *columnar.Samples
		if set, err = columnar.DecodeSamples(f.Key, data); err == nil {
			rows = set.Len()
		}
	}
	if err != nil {
		t.Errorf("%s: %v", f.Schema, err)
	}
	return rows, breaks
}

// decodeWeights returns the number of workloads whose weights for real-time floors are in a file.
func decodeWeights(t *testing.T, store *artifact.Store, f artifact.File) (int, error) {
	var head artifact.Head
	head.Manifest.Files = []artifact.File{f}
	all, err := learned.Read(t.Context(), store, head, artifact.Span{})
	for _, encoded := range all {
		err = errors.Join(err, new(minute.Weights).Decode(encoded))
	}
	return len(all), err
}

func TestStoreOpensWhole(t *testing.T) {
	eachRelease(t, func(t *testing.T, r release) {
		dir := r.store(t)
		store, root := open(t, dir), filepath.Join(dir, "store")
		var files []artifact.File
		for _, pipeline := range must(os.ReadDir(filepath.Join(root, "heads"))) {
			for head, err := range store.Heads(t.Context(), schemas.Pipeline(pipeline.Name())) {
				check(t, err)
				files = append(files, head.Manifest.Files...)
			}
		}
		for _, path := range must(filepath.Glob(filepath.Join(root, "runs/*/*/*/manifest.json"))) {
			m, err := store.ReadManifest(t.Context(), must(filepath.Rel(root, path)))
			check(t, err)
			files = append(files, m.Files...)
		}
		slices.SortFunc(files, func(a, b artifact.File) int { return strings.Compare(a.Key, b.Key) })
		kinds := facts{}
		var breaks []string
		for _, f := range slices.CompactFunc(files, func(a, b artifact.File) bool { return a.Key == b.Key }) {
			data, err := store.GetFile(t.Context(), f)
			check(t, err)
			rows, more := decode(t, store, f, data)
			if int64(rows) != f.Rows {
				t.Errorf("%s gives %d of its %d rows", f.Key, rows, f.Rows)
			}
			kinds["record "+f.Schema], breaks = anything, append(breaks, more...)
		}
		t.Log(slices.Sorted(maps.Keys(kinds)))
		r.holds(t, "records", kinds)
		slices.Sort(breaks)
		r.forbids(t, slices.Compact(breaks))
	})
}

func TestStoreIsContinued(t *testing.T) {
	if *record != "" {
		t.Skip("there is nothing to record")
	}
	eachRelease(t, func(t *testing.T, r release) {
		dir := r.store(t)
		store := open(t, dir)
		writeUsage(t, dir, 12)
		check(t, os.WriteFile(filepath.Join(dir, "policy.yaml"), []byte("maxReplicas: 40"), 0o666))
		decides := func(at time.Duration, trainedBy string) {
			t.Helper()
			step(t, dir, "collector -history usage.csv -backfill 24h", at)
			train(t, dir, at)
			step(t, dir, "inference -policy policy.yaml", at)
			trained, head, err := models.Latest(t.Context(), store)
			check(t, err)
			if got := models.RecordOf(head).Run; got != trainedBy {
				t.Errorf("the models are of %s, want %s", got, trainedBy)
			}
			set, _, err := forecasts.Latest(t.Context(), store)
			check(t, err)
			// Just before its office hours, cart needs 3.5 cores of pods that are good for 0.175.
			d := set.Decisions[0]
			if !d.Time.Equal(origin.Add(at)) || d.MinReplicas < 15 || d.MinReplicas > 25 || d.Model == "" || d.Model != trained[0].Model.WeightsSum {
				t.Errorf("the floor of %s is %d (%s) by the model %q, want about 20 by %q", d.Time, d.MinReplicas, d.Message, d.Model, trained[0].Model.WeightsSum)
			}
		}
		decides(stored+7*time.Hour, "run-12960") // which the release holds
		run(t, dir, "selfscale models rollback current --store store")
		decides(stored+day+7*time.Hour, "run-16260")
	})
}

func TestNoResultOfAnOldStoreExpiresWithoutConsent(t *testing.T) {
	for _, name := range []string{"61a0cbe", "2017ea0"} { // which promised to keep them
		dir := release(filepath.Join("testdata/releases", name)).store(t)
		step(t, dir, "inference", stored+time.Hour)
		later := artifact.New(must(filebucket.New(filepath.Join(dir, "store"))), artifact.Options{Clock: clocktesting.NewFakePassiveClock(time.Now().AddDate(2, 0, 0))})
		keep := artifact.DefaultSweepOptions()
		keep.Expiry = artifact.DefaultExpiry()
		for _, want := range []int{9, 1} {
			report, err := later.Sweep(t.Context(), keep)
			check(t, err)
			whole := 0
			for head, err := range later.Heads(t.Context(), schemas.ForecastsHead) {
				check(t, err)
				check(t, later.VerifyHead(t.Context(), head))
				whole++
			}
			if whole != want || report.Spared == keep.Expiry.OldStore {
				t.Errorf("%s with %+v: %d sets are left, want %d; spared: %t", name, keep.Expiry, whole, want, report.Spared)
			}
			keep.Expiry.OldStore = true
		}
	}
}
