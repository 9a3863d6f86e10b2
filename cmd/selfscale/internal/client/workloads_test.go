package client

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// installationOfATeam shows its caller only the namespace prod. The autoscaler of its workload has a
// minReplicas of 7, and an event cannot give it more.
func installationOfATeam(t *testing.T) cli.ServerOptions {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		const web = `{"id":{"namespace":"prod","service":"shop","component":"web"},"policy":{"mode":"Auto"},"autoscalerMinReplicas":7,"floors":[{"title":"Limit"}]}`
		w.Header().Set("Content-Type", "application/json")
		switch path := r.URL.Path; {
		case path == "/v1/status":
			fmt.Fprint(w, `{"namespaces":["prod"],"store":{"ok":true}}`)
		case r.URL.Query().Get("namespace") == "bank":
			fmt.Fprint(w, `{"healthy":true,"items":[]}`)
		case path == "/v1/components":
			fmt.Fprintf(w, `{"items":[%s]}`, web)
		case path == "/v1/scalingevents" && r.URL.Query().Has("workloads"):
			const part = `{"namespace":"prod","service":"shop","component":%q,"asked":12,"obstacles":[{"message":%q}]}`
			fmt.Fprintf(w, `{"items":[{"namespace":"prod","name":"sale","status":{"phase":"Active","workloads":[`+part+`,`+part+`]}},{"status":{"phase":"Ended","workloads":[`+part+`]}}]}`,
				"web", "The API server refuses.", "db", "Elsewhere.", "web", "Elsewhere.")
		default:
			fmt.Fprint(w, web)
		}
	}))
	t.Cleanup(server.Close)
	return cli.ServerOptions{Server: server.URL}
}

func TestWorkloadsShowsTheMinReplicasWithoutADecision(t *testing.T) {
	var out strings.Builder
	err := Services(t.Context(), cli.ServicesOptions{ServerOptions: installationOfATeam(t)}, cli.Console{Out: &out, Log: &out})
	if got := strings.Join(strings.Fields(out.String()), " "); err != nil || !strings.HasSuffix(got, "prod/shop/web Auto - 7 -") {
		t.Errorf("%v, the list is\n%s", err, &out)
	}
}

func TestANamespaceThatMayNotBeSeenIsNotCalledEmpty(t *testing.T) {
	server, bank := installationOfATeam(t), cli.Filter{Namespace: "bank"}
	for name, command := range map[string]func(cli.Console) error{
		"status": func(c cli.Console) error {
			return Status(t.Context(), cli.StatusOptions{ServerOptions: server, Namespace: "bank"}, c)
		},
		"workloads": func(c cli.Console) error {
			return Services(t.Context(), cli.ServicesOptions{ServerOptions: server, Filter: bank}, c)
		},
		"savings": func(c cli.Console) error {
			return Savings(t.Context(), cli.SavingsOptions{ServerOptions: server, Filter: bank}, c)
		},
	} {
		var out strings.Builder
		err := command(cli.Console{Out: &out, Log: &out})
		if got := strings.Join(strings.Fields(out.String()), " "); err != nil || !strings.Contains(got, "You may see only the workloads in prod") || strings.Contains(got, "No event") {
			t.Errorf("%s: %v\n%s", name, err, &out)
		}
	}
}

func TestAnExplanationSaysWhatBlocksARunningEvent(t *testing.T) {
	var out strings.Builder
	o := cli.ExplainOptions{ServerOptions: installationOfATeam(t), Component: schemas.ComponentID{Namespace: "prod", Service: "shop", Component: "web"}}
	err := Explain(t.Context(), o, cli.Console{Out: &out, Log: &out})
	got := strings.Join(strings.Fields(out.String()), " ")
	if err != nil || !strings.Contains(got, "the event prod/sale asks for 12 replicas, but is blocked. The API server refuses.") || strings.Contains(got, "Elsewhere") {
		t.Errorf("%v, the explanation is\n%s", err, &out)
	}
}
