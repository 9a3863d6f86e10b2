package login

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// largestCookie is what all browsers keep, in bytes.
const largestCookie = 4000

// jar keeps values in cookies that browsers can neither read nor change.
type jar struct {
	key    []byte
	secure bool
	now    func() time.Time
}

// newJar returns the jar of a page. Its cookies are worthless at other pages with the same secret.
func newJar(secret string, page *url.URL) *jar {
	key := hmac.New(sha256.New, []byte(secret))
	key.Write([]byte(page.String()))
	return &jar{key.Sum(nil), page.Scheme == "https", time.Now}
}

func (j *jar) cookie(name, value string, seconds int) *http.Cookie {
	if name = "self-scaling-" + name; j.secure {
		name = "__Host-" + name // no other host of the domain can set it
	}
	return &http.Cookie{Name: name, Value: value, Path: "/", MaxAge: seconds, HttpOnly: true, Secure: j.secure, SameSite: http.SameSiteLaxMode}
}

// seal encrypts a value, so that it can be opened under the same name for some time.
func (j *jar) seal(name string, value any, lasts time.Duration) (string, error) {
	sealer, err := jose.NewEncrypter(jose.A256GCM, jose.Recipient{Algorithm: jose.DIRECT, Key: j.key}, &jose.EncrypterOptions{Compression: jose.DEFLATE})
	if err != nil {
		return "", err
	}
	return jwt.Encrypted(sealer).Claims(value).Claims(jwt.Claims{Subject: name, Expiry: jwt.NewNumericDate(j.now().Add(lasts))}).Serialize()
}

// open reads what was sealed under a name, and reports whether that is still valid.
func (j *jar) open(name, sealed string, value any) bool {
	var claims jwt.Claims
	token, err := jwt.ParseEncrypted(sealed, []jose.KeyAlgorithm{jose.DIRECT}, []jose.ContentEncryption{jose.A256GCM})
	return err == nil && token.Claims(j.key, &claims, value) == nil && claims.ValidateWithLeeway(jwt.Expected{Subject: name, Time: j.now()}, 0) == nil
}

func (j *jar) put(w http.ResponseWriter, name, text string, lasts time.Duration) {
	http.SetCookie(w, j.cookie(name, text, int(lasts/time.Second)))
}

// value returns the text of a cookie, or "" if the request has none of that name.
func (j *jar) value(r *http.Request, name string) string {
	c, err := r.Cookie(j.cookie(name, "", 0).Name)
	if err != nil {
		return ""
	}
	return c.Value
}

// set seals a small value into one cookie.
func (j *jar) set(w http.ResponseWriter, name string, value any, lasts time.Duration) error {
	sealed, err := j.seal(name, value, lasts)
	if err != nil {
		return err
	}
	if len(sealed) > largestCookie {
		return fmt.Errorf("a cookie must have at most %d bytes, but has %d", largestCookie, len(sealed))
	}
	j.put(w, name, sealed, lasts)
	return nil
}

// get reads what was set under a name, and reports whether that is still valid.
func (j *jar) get(r *http.Request, name string, value any) bool {
	return j.open(name, j.value(r, name), value)
}

func (j *jar) remove(w http.ResponseWriter, name string) { http.SetCookie(w, j.cookie(name, "", -1)) }
