package client

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller/cluster/portforward/portforwardtest"
	"github.com/self-scaling/self-scaling/schemas"
)

// The API has access control by tokens. The client reaches it through a cluster's API server.
func TestThroughACluster(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		if r.URL.Path != "/v1/status" || token == "" || token == "nobody" {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"title": "Unauthorized", "status": 401, "detail": "a bearer token must be given"}`)
			return
		}
		fmt.Fprintf(w, `{"user": %q}`, token)
	}))
	defer api.Close()
	server := portforwardtest.New(t, api)
	for _, tt := range []struct {
		name      string
		audience  string // that the API names
		own       string // the kubeconfig's token
		options   cli.ServerOptions
		want      string // who the API was asked by, or a part of the error
		forbidden bool
	}{
		{"with a certificate alone", "self-scaling", "", cli.ServerOptions{}, "viewer", false},
		{"with a token that the API does not accept", "self-scaling", "mine", cli.ServerOptions{}, "viewer", false},
		{"as somebody else", "self-scaling", "mine", cli.ServerOptions{As: "alice"}, "vieweralice", false},
		{"with the kubeconfig's own token", "", "mine", cli.ServerOptions{}, "mine", false},
		{"with a token that is given", "self-scaling", "mine", cli.ServerOptions{Token: "given"}, "given", false},
		{"with a token of a service account", "self-scaling", "", cli.ServerOptions{Account: "release/people"}, "of-the-account", false},
		{"in its namespace", "", "mine", cli.ServerOptions{Cluster: cli.ClusterOptions{Namespace: "release"}}, "mine", false},
		{"with a certificate, where the API names no audience and there is no account", "", "", cli.ServerOptions{}, "name a service account whose permissions you may use with --account", true},
		{"with an account that is not there", "self-scaling", "", cli.ServerOptions{Account: "release/nobody"}, "make a token for service account release/nobody", true},
		{"in another namespace", "", "mine", cli.ServerOptions{Cluster: cli.ClusterOptions{Namespace: "other"}}, "find the API", true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			server.Audience = tt.audience
			o := tt.options
			o.Cluster.Kubeconfig = filepath.Join(t.TempDir(), "config")
			if err := os.WriteFile(o.Cluster.Kubeconfig, []byte(server.Kubeconfig(tt.own)), 0o600); err != nil {
				t.Fatal(err)
			}
			c, err := connect(t.Context(), o)
			if tt.forbidden {
				if err == nil || !strings.Contains(err.Error(), tt.want) {
					t.Errorf("error %v, want %q", err, tt.want)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			status, err := c.Status(t.Context())
			if err != nil || status.User != tt.want {
				t.Errorf("asked by %v (%v), want %s", status, err, tt.want)
			}
		})
	}
}

// The client accepts any certificate of the API through the cluster. At the API's own URL, it
// needs the certificate authority.
func TestAnAPIWithACertificate(t *testing.T) {
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"user": %q}`, strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	}))
	defer api.Close()
	dir := t.TempDir()
	config, ca := filepath.Join(dir, "config"), filepath.Join(dir, "ca.crt")
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw})
	for file, data := range map[string][]byte{config: []byte(portforwardtest.New(t, api).Kubeconfig("mine")), ca: certificate} {
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		name    string
		options cli.ServerOptions
		want    string // part of the error
	}{
		{"through the cluster", cli.ServerOptions{Cluster: cli.ClusterOptions{Kubeconfig: config}}, ""},
		{"at its URL", cli.ServerOptions{Server: api.URL, Token: "mine", CA: ca}, ""},
		{"at its URL, by who does not know the authority", cli.ServerOptions{Server: api.URL, Token: "mine"}, "certificate"},
		{"with a file that has no certificate", cli.ServerOptions{Server: api.URL, CA: config}, "must have a certificate in PEM"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, err := connect(t.Context(), tt.options)
			if err == nil {
				defer c.Close()
				status, failed := c.Status(t.Context())
				if err = failed; err == nil && status.User != "mine" {
					t.Errorf("asked by %q, want mine", status.User)
				}
			}
			if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v, want %q", err, tt.want)
			}
		})
	}
}

func TestAKubeconfigThatIsNotThere(t *testing.T) {
	_, err := connect(t.Context(), cli.ServerOptions{Cluster: cli.ClusterOptions{Kubeconfig: filepath.Join(t.TempDir(), "nosuch")}})
	if schemas.CodeOf(err) != schemas.CodeInvalidConfig {
		t.Errorf("error %v, want %s", err, schemas.CodeInvalidConfig)
	}
}
