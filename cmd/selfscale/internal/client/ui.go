package client

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pkg/browser"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// UI is selfscale ui.
func UI(ctx context.Context, o cli.UIOptions, c cli.Console) error {
	return serveUI(ctx, o, c, clock.RealClock{}, browser.OpenURL)
}

func serveUI(ctx context.Context, o cli.UIOptions, c cli.Console, clock clock.PassiveClock, open func(url string) error) error {
	installation, err := findInstallation(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	api, err := installation.connect(ctx)
	if err != nil {
		return err
	}
	defer api.Close()
	status, err := api.Status(ctx)
	if err != nil {
		return err
	}
	target, err := url.Parse(installation.target.URL())
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", o.Port))
	if err != nil {
		return schemas.Errorf(schemas.CodeInvalidConfig, "cannot listen on port %d; choose another one with --port: %w", o.Port, err)
	}
	forwarder := installation.forward()
	defer forwarder.Close()
	proxy := newUIProxy(target, &authorizing{next: forwarder, newToken: installation.token, clock: clock})
	server := &http.Server{Handler: proxy, ReadHeaderTimeout: 10 * time.Second}
	defer context.AfterFunc(ctx, func() { server.Close() })()

	local := "http://" + listener.Addr().String()
	permission := "You can read, but not change settings."
	if status.Write {
		permission = "You can read and change settings."
	} else if len(status.WriteNamespaces) > 0 {
		permission = "You can read, and change the settings in " + strings.Join(status.WriteNamespaces, ", ") + "."
	}
	fmt.Fprintf(c.Out, "The web UI of %s is at %s\n%s Press Ctrl+C to stop.\n", installation.target, local+proxy.home, permission)
	if !o.NoBrowser {
		go func() { // some openers return only when the browser is closed
			if err := open(local + proxy.entrance); err != nil {
				fmt.Fprintf(c.Log, "No browser could be started (%v). Open the address yourself.\n", err)
			}
		}()
	}
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// uiProxy passes requests on to the API. Other users of this machine, and any web site in the
// browser, can reach its port. So it serves only below a path that nobody can guess.
type uiProxy struct {
	http.Handler
	home string
	// entrance leads to home once. It is what the browser is started with, because other users can
	// read the arguments of a process.
	entrance string
}

func newUIProxy(target *url.URL, transport http.RoundTripper) *uiProxy {
	prefix := "/" + rand.Text()
	routes := http.NewServeMux()
	p := &uiProxy{Handler: routes, home: prefix + "/", entrance: "/" + rand.Text()}
	routes.Handle(p.home, http.StripPrefix(prefix, &httputil.ReverseProxy{
		Transport: transport,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Host = r.In.Host // the API compares it with the Origin of a change
			// Cookies do not depend on the port, so they may be those of other programs on this machine.
			r.Out.Header.Del("Cookie")
			r.Out.Header.Del("Authorization")
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			http.Error(w, "selfscale ui cannot reach the installation: "+err.Error(), http.StatusBadGateway)
		},
	}))
	var entered atomic.Bool
	routes.HandleFunc("GET "+p.entrance, func(w http.ResponseWriter, r *http.Request) {
		if entered.Swap(true) {
			http.Error(w, "This link works only once. Open the address that selfscale ui has printed.", http.StatusGone)
			return
		}
		http.Redirect(w, r, p.home, http.StatusSeeOther)
	})
	return p
}

// renewTokenAfter is half the lifetime of the token of a ServiceAccount.
const renewTokenAfter = 5 * time.Minute

// authorizing adds a token to each request, and renews it before it expires.
type authorizing struct {
	next     http.RoundTripper
	newToken func(context.Context) (string, error)
	clock    clock.PassiveClock

	mu     sync.Mutex
	token  string
	issued time.Time
}

func (a *authorizing) RoundTrip(r *http.Request) (*http.Response, error) {
	token, err := a.currentToken(r.Context())
	if err != nil {
		return nil, err
	}
	if token != "" {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return a.next.RoundTrip(r)
}

func (a *authorizing) currentToken(ctx context.Context) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.clock.Now().Round(0) // the wall clock, which also runs while a laptop sleeps
	if now.Sub(a.issued) < renewTokenAfter {
		return a.token, nil
	}
	token, err := a.newToken(ctx)
	if err != nil {
		return "", err
	}
	a.token, a.issued = token, now
	return token, nil
}
