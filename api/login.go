package api

import (
	"net/http"

	"github.com/julienschmidt/httprouter"

	"github.com/self-scaling/self-scaling/api/access"
)

// Login knows people by a cookie. What they may do is asked in the same way as for the owner of a token.
type Login interface {
	// Begin answers GET /login, Finish GET /login/callback, and End POST /logout.
	Begin(http.ResponseWriter, *http.Request)
	Finish(http.ResponseWriter, *http.Request)
	End(http.ResponseWriter, *http.Request)
	// User returns who has logged in, or false.
	User(*http.Request) (access.User, bool)
}

// loginHeader tells the page that there is a login.
const loginHeader = "Self-Scaling-Login"

func (s *Server) addLogin() {
	l := s.config.Login
	if l == nil {
		return
	}
	add := func(method, path string, h http.HandlerFunc) {
		s.handle(route{method: method, pattern: path}, func(w http.ResponseWriter, r *http.Request, _ httprouter.Params) {
			w.Header().Set("Cache-Control", "no-store")
			h(w, r)
		})
	}
	add(http.MethodGet, "/login", l.Begin)
	add(http.MethodGet, "/login/callback", l.Finish)
	add(http.MethodPost, "/logout", l.End)
}
