package login

import (
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"strconv"

	"github.com/self-scaling/self-scaling/api/access"
)

// By default, nginx allows 4 KiB for all headers of a response, and 8 KiB for the Cookie header of a
// request. The sealed session of a user with 200 groups has about 6 KB. So it is kept in several cookies,
// and each is set by a response of its own: the body of one sends the browser on to the next, with the
// rest of the session in the URL. That rest is useless without the first cookie, which is in no URL.
const (
	sessionName = "session"
	// partSize is the number of bytes of a session in one cookie.
	partSize = 2400
	// maxParts leaves about 800 bytes of the Cookie header for other cookies.
	maxParts = 3
	// restParameter has the part of a session that the browser does not have in cookies yet.
	restParameter = "rest"
)

// partName returns the name of a session's cookie, counted from 0.
func partName(i int) string {
	if i == 0 {
		return sessionName
	}
	return sessionName + "-" + strconv.Itoa(i+1)
}

// storedSession returns the sealed session in a request's cookies, and the number of those.
func (l *login) storedSession(r *http.Request) (sealed string, parts int) {
	for ; parts < maxParts; parts++ {
		part := l.cookies.value(r, partName(parts))
		if part == "" {
			break
		}
		sealed += part
	}
	return sealed, parts
}

// removeParts removes those cookies of a session that the browser has, from the given one on.
func (l *login) removeParts(w http.ResponseWriter, r *http.Request, from int) {
	for i := from; i < maxParts; i++ {
		if l.cookies.value(r, partName(i)) != "" {
			l.cookies.remove(w, partName(i))
		}
	}
}

// startSession replaces the browser's session with one of a user, and leads to a view of the page.
func (l *login) startSession(w http.ResponseWriter, r *http.Request, user access.User, view string) {
	sealed, err := l.cookies.seal(sessionName, user, session)
	if err != nil {
		l.refuse(w, http.StatusInternalServerError, "it cannot be kept in a cookie", err)
		return
	}
	if len(sealed) > maxParts*partSize {
		why := fmt.Sprintf("your %d groups take %d bytes in cookies, and only %d fit. Ask your administrator to have the provider send only the groups that the cluster uses",
			len(user.Groups), len(sealed), maxParts*partSize)
		l.refuse(w, http.StatusForbidden, why, errors.New("the session of "+user.Name+" is too large"))
		return
	}
	l.log.Info("logged in", "user", user.Name)
	l.setPart(w, r, 0, sealed, view)
}

// continueSession sets the next cookie of a session. It sets none unless the browser's cookies and the
// rest are together a valid session, so that a link from another site cannot change a session.
func (l *login) continueSession(w http.ResponseWriter, r *http.Request) {
	rest, view := r.FormValue(restParameter), r.FormValue("view")
	if len(view) > longestView {
		view = ""
	}
	stored, parts := l.storedSession(r)
	if parts == 0 || parts == maxParts || !l.cookies.open(sessionName, stored+rest, &access.User{}) {
		// The login of another tab may have replaced this one. The page shows whether the user is signed in.
		l.log.Warn("the rest of a session does not match the browser's cookies", "cookies", parts)
		l.showView(w, r, view)
		return
	}
	l.setPart(w, r, parts, rest, view)
}

// setPart puts the beginning of what is left of a session into a cookie, and sends the browser on.
func (l *login) setPart(w http.ResponseWriter, r *http.Request, i int, left, view string) {
	size := min(len(left), partSize)
	l.cookies.put(w, partName(i), left[:size], session)
	l.removeParts(w, r, i+1)
	if size == len(left) {
		l.showView(w, r, view)
		return
	}
	// The Location header of a redirect would count towards the limit for the response's headers.
	next := l.client.RedirectURL + "?" + url.Values{restParameter: {left[size:]}, "view": {view}}.Encode()
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Referrer-Policy", "no-referrer")
	fmt.Fprintf(w, continuePage, html.EscapeString(next))
}

const continuePage = `<!doctype html>
<html lang="en"><meta http-equiv="refresh" content="0; url=%[1]s"><title>Signing in</title>
<p>You are being signed in. If nothing happens, <a href="%[1]s">continue</a>.</p></html>
`

func (l *login) showView(w http.ResponseWriter, r *http.Request, view string) {
	http.Redirect(w, r, l.page.String()+"#"+view, http.StatusSeeOther)
}

// End implements [api.Login].
func (l *login) End(w http.ResponseWriter, r *http.Request) {
	l.cookies.remove(w, sessionName)
	l.removeParts(w, r, 1)
	w.WriteHeader(http.StatusNoContent)
}

// User implements [api.Login].
func (l *login) User(r *http.Request) (u access.User, ok bool) {
	sealed, _ := l.storedSession(r)
	ok = l.cookies.open(sessionName, sealed, &u)
	return u, ok
}
