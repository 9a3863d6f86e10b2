package client_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/client"
	"github.com/self-scaling/self-scaling/schemas"
)

const labelledComponents = `{"items": [
	{"id": {"namespace": "a", "service": "bank", "component": "web"}, "policy": {"mode": "Shadow"}, "labels": {"tier": "web"}},
	{"id": {"namespace": "a", "service": "mail", "component": "web"}, "policy": {"mode": "Shadow"}},
	{"id": {"namespace": "a", "service": "shop", "component": "db"}, "policy": {"mode": "Auto"}, "labels": {"tier": "db"}},
	{"id": {"namespace": "a", "service": "shop", "component": "web"}, "policy": {"mode": "Shadow"}, "labels": {"tier": "web"}}]}`

// listing serves some components. It refuses each change whose path has a text, and returns the paths of all changes.
func listing(t *testing.T, components, refused string) (cli.ServerOptions, func() []string) {
	var mu sync.Mutex
	var paths []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.Method == http.MethodGet {
			fmt.Fprint(w, components)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		paths = append(paths, r.URL.Path)
		if refused != "" && strings.Contains(r.URL.Path, refused) {
			w.WriteHeader(http.StatusForbidden)
		}
		fmt.Fprint(w, "{}")
	}))
	t.Cleanup(server.Close)
	return cli.ServerOptions{Server: server.URL}, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(paths)
	}
}

func TestADryRunListsWhatMatchesAndChangesNothing(t *testing.T) {
	auto := schemas.Auto
	for selector, want := range map[string]string{
		"tier!=db": "group a/bank\nworkload a/shop/web\n", // the labels of mail are unknown
		"":         "group a/bank\ngroup a/mail\ngroup a/shop\n",
	} {
		server, changes := listing(t, labelledComponents, "")
		var out strings.Builder
		o := cli.ManageOptions{ServerOptions: server, Selector: selector, All: selector == "", DryRun: true, Settings: schemas.Settings{Mode: &auto}}
		err := client.Manage(t.Context(), o, cli.Console{Out: &out})
		if got := strings.ReplaceAll(out.String(), ` would be changed: {"mode":"Auto"} (dry run)`, ""); err != nil || got != want || len(changes()) > 0 {
			t.Errorf("%q: %v, with the changes %v and the output\n%s", selector, err, changes(), out.String())
		}
	}
}

func TestOneRefusedChangeStopsNoOther(t *testing.T) {
	auto := schemas.Auto
	server, changes := listing(t, labelledComponents, "bank")
	o := cli.ManageOptions{ServerOptions: server, Selector: "tier=web", Settings: schemas.Settings{Mode: &auto}}
	err := client.Manage(t.Context(), o, cli.Console{Out: new(strings.Builder)})
	if err == nil || !strings.Contains(err.Error(), "1 of 2 changes have failed, such as that of group a/bank") || len(changes()) != 2 {
		t.Errorf("the error is %v, after the changes %v", err, changes())
	}
}

func TestASelectorPausesEachServiceOnce(t *testing.T) {
	server, changes := listing(t, labelledComponents, "")
	err := client.Pause(t.Context(), cli.PauseOptions{ServerOptions: server, Selector: "tier", Paused: true}, cli.Console{Out: new(strings.Builder)})
	if got := slices.Sorted(slices.Values(changes())); err != nil || len(got) != 2 || !strings.Contains(got[0], "bank") || !strings.Contains(got[1], "shop") {
		t.Errorf("the changes are %v (%v)", got, err)
	}
}

func TestASelectorNeedsAServerThatKnowsLabels(t *testing.T) {
	server, changes := listing(t, `{"items": [{"id": {"service": "shop", "component": "web"}, "policy": {"mode": "Auto"}}]}`, "")
	err := client.Pause(t.Context(), cli.PauseOptions{ServerOptions: server, Selector: "tier!=db", Paused: true}, cli.Console{Out: new(strings.Builder)})
	if err == nil || !strings.Contains(err.Error(), "knows no labels") || len(changes()) > 0 {
		t.Errorf("the error is %v, after the changes %v", err, changes())
	}
}

func TestTheListOfPromotionsBeginsWithWhoIsReady(t *testing.T) {
	server, _ := listing(t, `{"items": [
		{"id": {"service": "a", "component": "web"}, "policy": {"mode": "Shadow"}},
		{"id": {"service": "b", "component": "web"}, "policy": {"mode": "Shadow"}, "promotion": {"ready": false, "message": "Too dear."}},
		{"id": {"service": "c", "component": "web"}, "policy": {"mode": "Shadow"}, "promotion": {"ready": true, "message": "It pays."}}]}`, "")
	var out strings.Builder
	err := client.Services(t.Context(), cli.ServicesOptions{ServerOptions: server, Promotion: true}, cli.Console{Out: &out})
	if got := strings.Join(strings.Fields(out.String()), " "); err != nil || !strings.Contains(got, "c/web yes It pays. b/web no Too dear. a/web unknown") {
		t.Errorf("%v:\n%s", err, out.String())
	}
}
