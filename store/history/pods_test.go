package history_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

var podNames = strings.NewReplacer("POD1", "api-6c8d7f5b94-k2vxq", "POD2", "api-6c8d7f5b94-zt7wn")

// rounds repeats a text for 20 minutes. @0 to @9 are the seconds of each minute.
func rounds(header, text string) string {
	out := header + "\n"
	for m := range int64(20) {
		round := text
		for s := range int64(10) {
			round = strings.ReplaceAll(round, fmt.Sprint("@", s), fmt.Sprint(midnight.Unix()+60*m+s))
		}
		out += round + "\n"
	}
	return podNames.Replace(out)
}

// answerOf returns series of Prometheus with labels in JSON. Each has 1 core.
func answerOf(labels ...string) string {
	var series []string
	for _, l := range labels {
		series = append(series, fmt.Sprintf(`{"metric":{%s},"values":[[%d,"1"],[%d,"1"]]}`, podNames.Replace(l), midnight.Unix(), midnight.Unix()+60))
	}
	return `{"status":"success","data":{"resultType":"matrix","result":[` + strings.Join(series, ",") + `]}}`
}

var longName = strings.Repeat("ordering-", 7)

// podCases have the cores of each component, and a part of the notes or of the error.
var podCases = []struct{ name, data, want, says string }{
	{"own seconds", rounds("time,pod,cpu", "@0,POD1,1\n@4,POD2,2"), "api/api 3", "columns time, pod, cpu (cores); 2 pods added up to 1 workload; a reading every minute"},
	{"own seconds, pod after pod", rounds("time,pod,cpu", "@7,POD1,1") + rounds("", "@2,POD2,2"), "api/api 3", ""},
	{"totals of pods", rounds("time,pod,container,cpu", "@0,POD1,a,1\n@0,POD1,,3\n@1,POD1,b,2\n@1,POD1,POD,.5\n@2,POD2,,4"), "api/api 7", "totals that stand beside their parts"},
	{"the total of a workload", rounds("time,workload,pod,cpu", "@0,api,,3\n@0,api,POD1,1\n@0,api,POD2,2"), "api/api 3", "totals"},
	{"containers called name", rounds("time,POD,NAME,CPU (millicores)", "@0,POD1,a,500\n@0,POD1,b,1500"), "api/api 2", `NAME as container, "CPU (millicores)" as cpu (millicores)`},
	{"a panel of pods", rounds("Time,POD1,POD2,db-1,limits,quota - requests", "@0,1,2,4,9,9"), "api/api 3, db/db 4", `limits, "quota - requests" (other columns)`},
	{"a panel of containers", rounds("Time,bank/POD1 (a),bank/POD1 (b)", "@0,1,2"), "bank/api/api 3", "1 pod added"},
	{"a panel of a StatefulSet", rounds("Time,db-0,db-1,shard-1,shard-2", "@0,1,2,4,5"), "db/db 3, shard-1/shard-1 4, shard-2/shard-2 5", ""},
	{"workloads called like columns", rounds("Time,app,core,mail", "@0,1,2,3"), "app/app 1, core/core 2, mail/mail 3", "values are CPU in cores"},
	{"a panel of both resources", rounds("Time,mail cpu,mail memory", "@0,1,2Gi"), "mail/mail 1", ""},
	{"other measurements", rounds("time,cpu,disk", "@0,1,2"), "f/f 1", "disk (other columns)"},
	{"the scraped service", answerOf(`"pod":"POD1","service":"stack-kubelet"`, `"id":"/kubepods"`), "api/api 1", ""},
	{"exported labels", answerOf(`"pod":"agent-0","exported_pod":"POD1"`, `"pod":"agent-0","exported_pod":"POD2"`), "api/api 2", ""},
	{"two jobs", answerOf(`"pod":"POD1","job":"a"`, `"pod":"POD1","job":"b"`), "api/api 1", ""},
	{"processors", answerOf(`"pod":"POD1","container":"a","cpu":"cpu00"`, `"pod":"POD1","container":"a","cpu":"cpu01"`, `"pod":"POD1","cpu":"cpu00"`), "api/api 2", ""},
	{"another metric", answerOf(`"pod":"POD1"`, `"pod":"POD2","__name__":"kube_pod_info"`), "api/api 1", "kube_pod_info (no usage)"},
	{"clusters in labels", answerOf(`"pod":"POD1","k8s_cluster_name":"a"`, `"pod":"POD2","k8s_cluster_name":"b"`), "", "--file-label k8s_cluster_name=a"},
	{"a cluster without a label", answerOf(`"pod":"POD1"`, `"pod":"POD2","cluster":"b"`), "api/api 2", "--file-label cluster=b, or cluster=- for"},
	{"a cluster with an empty cell", rounds("time,cluster,pod,cpu", "@0,,POD1,1\n@0,b,POD2,2"), "api/api 3", "Pods without cluster are added"},
	{"tenants with numbers", answerOf(`"pod":"POD1","tenant":"1"`, `"pod":"POD2","tenant":"2"`), "", "--file-label tenant=1"},
	{"clusters in a column", rounds("time,env,component,cpu", "@0,test,api,1\n@5,live,api,2"), "", "must have the usage of one cluster"},
	{"clusters with other workloads", rounds("time,cluster,component,cpu", "@0,a,api,1\n@0,b,db,2"), "api/api 1, db/db 2", ""},
	{"what may be clusters", rounds("time,node,fleet,pod,cpu", "@0,n1,red,POD1,1\n@0,n2,blue,POD2,2"), "api/api 3", "If these are clusters, name yours with --file-label fleet=red"},
	{"a log with strangers", rounds("", "@0\nbank POD1 1000m 9Mi\nbank api-28499045-b4k9z 5m 9Mi\nkube-system etcd-"+longName+"a 5m 9Mi\nThe connection was refused"), "bank/api/api 1", "bank/api/api (pods of a CronJob)"},
	{"another step", rounds("time,component,cpu", "@0,api,1") + func() (rows string) {
		for h := range int64(10) {
			rows += fmt.Sprintf("%d,db,1\n", midnight.Unix()+3600*h)
		}
		return rows
	}(), "api/api 1", "db/db (rows much further apart"},
	{"bare millicores", rounds("time,pod,cpu,cpu_request", "@0,POD1,250,250m"), "api/api 250", "1000 times its request"},
	{"bare MiB", rounds("time,pod,cpu,memory", "@0,POD1,1,512"), "api/api 1", "512 bytes of memory"},
}

// cores returns the CPU of each component in its first bucket.
func cores(f *history.File) string {
	var out []string
	for _, h := range f.Histories() {
		out = append(out, fmt.Sprint(h.Component, " ", h.Series[schemas.CPU].Mean[0]))
	}
	return strings.Join(out, ", ")
}

func TestPodsBecomeWorkloads(t *testing.T) {
	for _, tt := range podCases {
		t.Run(tt.name, func(t *testing.T) {
			f, err := history.Parse(t.Context(), "f.csv", []byte(tt.data), history.Options{})
			got, said := "", fmt.Sprint(err)
			if err == nil {
				got, said = cores(f), fmt.Sprint(f.Notes, f.Warnings)
			}
			if got != tt.want || !strings.Contains(said, tt.says) {
				t.Errorf("got %q with %s\nwant %q with %s", got, said, tt.want, tt.says)
			}
		})
	}
}

func TestLabelsSelectACluster(t *testing.T) {
	data := []byte(rounds("time,cluster,pod,cpu", "@0,a,POD1,1\n@0,b,POD1,2\n@0,,POD1,4"))
	for cluster, want := range map[string]string{"b": "api/api 2", "-": "api/api 4"} {
		f, err := history.Parse(t.Context(), "f.csv", data, history.Options{Labels: map[string]string{"cluster": cluster}})
		if err != nil || cores(f) != want {
			t.Errorf("%s: %v, %v; want %s", cluster, f, err, want)
		}
	}
	_, err := history.Parse(t.Context(), "f.csv", data, history.Options{Labels: map[string]string{"cluster": "c"}})
	if diff := cmp.Diff("f.csv: must have rows with cluster=c, but has none", fmt.Sprint(err)); diff != "" {
		t.Error(diff)
	}
}

func TestNamesOfAnyLengthFindTheirOwner(t *testing.T) {
	for n := 40; n <= 63; n++ {
		name := longName[:n-1] + "a"
		stem := name + "-6c8d7f5b94-"
		stem = stem[:min(len(stem), 58)]
		name = name[:min(n, 58)]
		if got := cores(parse(t, rounds("time,pod,cpu", "@0,"+stem+"k2vxq,1\n@0,"+stem+"zt7wn,2"))); got != name+"/"+name+" 3" {
			t.Errorf("%d characters: %s", n, got)
		}
	}
}

// Pods come and go, in any order within a round, and rounds take longer than a minute.
func TestEveryMinuteHasTheSumOfItsRound(t *testing.T) {
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 1))
		text, at := "time,pod,cpu\n", midnight.Unix()
		for range 100 {
			n := 3 + random.IntN(4)
			for i, pod := range random.Perm(n) {
				text += fmt.Sprintf("%d,db-%d,%d\n", at+int64(2*i), pod, 60/n)
			}
			at += 60 + random.Int64N(int64(seed+1))
		}
		f, err := history.Parse(t.Context(), "f.csv", []byte(text), history.Options{Step: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		for minute, v := range f.Histories()[0].Series[schemas.CPU].Mean {
			if !(math.Abs(v-60) < 1e-9) {
				t.Fatalf("seed %d: minute %d has %v cores, want 60", seed, minute, v)
			}
		}
	}
}

func TestLimits(t *testing.T) {
	table := func(components int, days int64) []byte {
		out := []byte("time,component,cpu\n")
		for _, second := range []int64{0, 60, 120, days * 86400} {
			for c := range components {
				out = fmt.Appendf(out, "%d,c%d,1\n", midnight.Unix()+second, c)
			}
		}
		return out
	}
	blanks := compress(t, strings.Repeat(" ", 1<<19)+"\n", newGzip)
	for want, data := range map[string][]byte{
		"<nil>":                    table(10_000, 28),
		"at most 50000 components": table(50_001, 1),
		"components times minutes must be at most 1000000000":  table(2000, 365),
		"must unpack to at most 128 MiB or 300 times its size": append(compress(t, "time,cpu\n", newGzip), bytes.Repeat(blanks, 400)...),
		"must be at most 40 MiB long":                          append([]byte(`{"status":"`), bytes.Repeat([]byte("a"), 42<<20)...),
	} {
		if _, err := history.Parse(t.Context(), "f.csv", data, history.Options{Step: time.Minute}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}

func TestARowWithoutANameStopsNoOther(t *testing.T) {
	f, err := history.Read(t.Context(), "testdata/shapes/null_name.parquet", history.Options{})
	if err != nil || f.Rows != 4 || !strings.Contains(fmt.Sprint(f.Notes), "no valid name") {
		t.Errorf("%+v, %v; want 4 rows and a note", f, err)
	}
}

func TestTheLimitOfAPodIsThatOfAllItsContainers(t *testing.T) {
	f := parse(t, rounds("time,pod,container,cpu,cpu_limit", "@0,POD1,a,1,1\n@0,POD1,b,1,500m\n@0,POD2,a,1,1.5\n@0,db-0,a,1,1\n@0,db-0,b,1,<none>"))
	got := map[string]float64{}
	err := f.Samples(t.Context(), f.From, f.To, f.Step, func(s *schemas.Sample) error {
		if s.CPULimit != nil {
			got[s.Component.Component] = *s.CPULimit
		}
		return nil
	})
	if diff := cmp.Diff(map[string]float64{"api": 1.5}, got); diff != "" || err != nil {
		t.Errorf("%v, limits (-want +got):\n%s", err, diff)
	}
}
