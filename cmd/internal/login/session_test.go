package login

import (
	"context"
	"crypto/sha256"
	"fmt"
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/apitest"
)

// groupsOf returns the names of n groups. Each is made of a hash, which does not compress.
func groupsOf(n int, name func(hash [32]byte) string) (groups []string) {
	for i := range n {
		groups = append(groups, name(sha256.Sum256(fmt.Append(nil, i))))
	}
	return groups
}

// guid is a group as Entra ID sends it, with a prefix of the API server.
func guid(h [32]byte) string {
	return fmt.Sprintf("oidc:%x-%x-%x-%x-%x", h[:4], h[4:6], h[6:8], h[8:10], h[10:16])
}

// distinguishedName is a group of Active Directory, of about 90 characters.
func distinguishedName(h [32]byte) string {
	words := strings.Fields("payments checkout search platform identity logistics billing analytics mobile storefront warehouse pricing support security network database")
	roles := strings.Fields("readers developers operators administrators")
	return fmt.Sprintf("CN=kubernetes-%s-%s-%d-%s,OU=Security Groups,DC=corp,DC=example,DC=org", words[h[0]%16], words[h[1]%16], h[2], roles[h[3]%4])
}

// directory takes each token for Jane's, and allows her everything as long as she has all her groups.
type directory struct{ groups atomic.Pointer[[]string] }

func (d *directory) Review(context.Context, string) (access.User, error) {
	return access.User{Name: "jane@example.org", Groups: *d.groups.Load()}, nil
}

func (d *directory) Allows(_ context.Context, u access.User, _ access.Action) (bool, error) {
	return slices.Equal(u.Groups, *d.groups.Load()), nil
}

// site is an installation whose replicas take turns, and a browser for it.
type site struct {
	t            *testing.T
	page, issuer string
	cluster      directory
	browser      *http.Client
}

// newSite returns a site. The function proxy gets the URL of the replicas, and returns that of the page.
func newSite(t *testing.T, proxy func(upstream string) string) *site {
	var replicas []http.Handler
	var turn atomic.Int64
	upstream := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		replicas[int(turn.Add(1))%len(replicas)].ServeHTTP(w, r)
	}))
	t.Cleanup(upstream.Close)
	s := &site{t: t, page: proxy("http://" + upstream.Listener.Addr().String()), issuer: provider(t)}
	for range 2 {
		l, err := New(flags(t, s.issuer, s.page, strings.Repeat("k", leastKey)), &s.cluster, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		replicas = append(replicas, apitest.New(t, nil, func(c *api.Config) { c.Login, c.Access = l, access.NewCache(&s.cluster, c.Clock) }).Server)
	}
	upstream.Start()
	cookies, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	s.browser = &http.Client{Jar: cookies, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return s
}

func direct(upstream string) string { return upstream }

// send makes a request, and fails the test if it or its response exceeds the default buffers of nginx.
func (s *site) send(method, address string) (*http.Response, string) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), method, address, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	cookieLine := len("Cookie: ")
	for _, c := range s.browser.Jar.Cookies(r.URL) {
		cookieLine += len(c.String()) + len("; ")
	}
	response, err := s.browser.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	var headers strings.Builder
	if err := response.Header.Write(&headers); err != nil {
		s.t.Fatal(err)
	}
	const reserve = 200 // for the status line, and for the longer cookies of HTTPS
	if headers.Len() > 4096-reserve || cookieLine > 8192-reserve || len(address) > 8192-reserve {
		s.t.Errorf("%s: the response's headers have %d bytes, the request's cookies %d, and its URL %d", r.URL.Path, headers.Len(), cookieLine, len(address))
	}
	return response, string(body)
}

// callback begins a login of Jane with some groups, and returns the URL to which the provider sends her back.
func (s *site) callback(groups []string, view string) string {
	s.t.Helper()
	s.cluster.groups.Store(&groups)
	began, _ := s.send(http.MethodGet, s.page+"/login?view="+url.QueryEscape(view))
	to, err := began.Location()
	if err != nil {
		s.t.Fatalf("the login begins with status %d: %v", began.StatusCode, err)
	}
	asked := to.Query()
	claims := fmt.Sprintf(`{"iss": %q, "aud": "page", "nonce": %q, "exp": 4000000000, "challenge": %q}`, s.issuer, asked.Get("nonce"), asked.Get("code_challenge"))
	return s.page + "/login/callback?" + url.Values{"state": asked["state"], "code": {claims}}.Encode()
}

// refreshOf returns the URL to which a page sends a browser on, or "".
func refreshOf(page string) string {
	found := regexp.MustCompile(`content="0; url=([^"]*)"`).FindStringSubmatch(page)
	if found == nil {
		return ""
	}
	return html.UnescapeString(found[1])
}

// logIn goes through a login as a browser does, and returns the last response.
func (s *site) logIn(groups []string, view string) (*http.Response, string) {
	s.t.Helper()
	response, body := s.send(http.MethodGet, s.callback(groups, view))
	for i := 1; i < maxParts && refreshOf(body) != ""; i++ {
		response, body = s.send(http.MethodGet, refreshOf(body))
	}
	return response, body
}

func (s *site) wantStatus(when string, want int) {
	s.t.Helper()
	if got, body := s.send(http.MethodGet, s.page+"/v1/status"); got.StatusCode != want {
		s.t.Errorf("%s: status %d, want %d: %.200s", when, got.StatusCode, want, body)
	}
}

// logInWithManyGroups has each session replace the one before, which is larger or smaller.
func (s *site) logInWithManyGroups() {
	view := "/components?search=" + strings.Repeat("x", longestView-20)
	for _, groups := range [][]string{groupsOf(200, guid), groupsOf(1, guid), groupsOf(200, distinguishedName), groupsOf(120, guid), groupsOf(200, guid)} {
		what := fmt.Sprintf("with %d groups like %s", len(groups), groups[0])
		done, body := s.logIn(groups, view)
		if done.StatusCode != http.StatusSeeOther || done.Header.Get("Location") != s.page+"/#"+view {
			s.t.Fatalf("%s, the login ends with status %d at %q: %.300s", what, done.StatusCode, done.Header.Get("Location"), body)
		}
		s.wantStatus(what, http.StatusOK)
	}
	done, _ := s.send(http.MethodPost, s.page+"/logout")
	if left := s.browser.Jar.Cookies(done.Request.URL); len(left) > 0 {
		s.t.Errorf("%d cookies are left after the logout", len(left))
	}
	s.wantStatus("after the logout", http.StatusUnauthorized)
}

func TestTwoHundredGroupsFitIntoTheBuffersOfAProxy(t *testing.T) {
	newSite(t, direct).logInWithManyGroups()
}

func TestTooManyGroupsAreRefusedWithARemedy(t *testing.T) {
	s := newSite(t, direct)
	done, body := s.logIn(groupsOf(400, guid), "")
	if done.StatusCode != http.StatusForbidden || !strings.Contains(body, "your 400 groups") || !strings.Contains(body, "send only the groups") {
		t.Errorf("the login ends with status %d: %s", done.StatusCode, body)
	}
	s.wantStatus("after the refusal", http.StatusUnauthorized)
}

func TestTheRestOfASessionIsUselessToAnotherBrowser(t *testing.T) {
	s := newSite(t, direct)
	groups := groupsOf(200, guid)
	_, body := s.send(http.MethodGet, s.callback(groups, ""))
	link := refreshOf(body)
	s.wantStatus("with only the first cookie", http.StatusUnauthorized)

	s.send(http.MethodPost, s.page+"/logout")
	if got, _ := s.send(http.MethodGet, link); len(got.Cookies()) > 0 {
		t.Error("the link sets a cookie in a browser without a session")
	}
	s.logIn(groupsOf(1, guid), "")
	if got, _ := s.send(http.MethodGet, link); len(got.Cookies()) > 0 {
		t.Error("the link sets a cookie in a browser with another session")
	}
	s.wantStatus("after the link", http.StatusOK)
}
