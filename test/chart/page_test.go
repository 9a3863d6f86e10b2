package chart_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Only the program that serves the page gets prices, login and its Secret, and it may reach the provider.
func TestLoginAndPrices(t *testing.T) {
	for mode, want := range map[string]string{"cluster": "self-scaling-api", "standalone": "self-scaling-standalone"} {
		objects := mustRender(t, "mode: "+mode+`
networkPolicy: {enabled: true}
prices: {coreHour: 0.03, gibHour: "0.004"}
login: {issuer: "https://id.example.org:5556/dex", clientID: kubernetes, url: "https://scaling.example.org", existingSecret: our-login}`)
		var got []string
		for _, o := range objects {
			text := fmt.Sprint(o.Object)
			if !strings.Contains(text, "our-login") {
				continue
			}
			got = append(got, o.GetName())
			for _, part := range []string{
				"--price-core-hour=0.03 --price-gib-hour=0.004", "--login-issuer=https://id.example.org:5556/dex --login-client-id=kubernetes --login-url=https://scaling.example.org",
				"--login-scopes=email,profile,groups --login-secrets=/etc/self-scaling/login", "mountPath:/etc/self-scaling/login",
			} {
				if !strings.Contains(text, part) {
					t.Errorf("%s lacks %s", id(o), part)
				}
			}
		}
		if !slices.Equal(got, []string{want}) {
			t.Errorf("%v have the Secret, want %s", got, want)
		}
		if policy := fmt.Sprint(find(t, objects, "NetworkPolicy", "self-scaling").Object); !strings.Contains(policy, "port:5556") {
			t.Errorf("the provider cannot be reached: %s", policy)
		}
	}
	if _, _, err := render(t, `login: {issuer: "https://id.example.org"}`); err == nil || !strings.Contains(err.Error(), "must be set with login.issuer") {
		t.Errorf("error %v, want one about what is missing", err)
	}
}
