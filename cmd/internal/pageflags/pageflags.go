// Package pageflags has the flags that both servers of the web page take: prices and login.
package pageflags

import (
	"flag"
	"math"
	"strings"
	"unicode"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// Flags are the values of the flags.
type Flags struct {
	Prices wire.Prices
	Login  Login
}

// Login describes the login through an OIDC provider. Without an issuer, there is none.
type Login struct{ Issuer, ClientID, URL, Scopes, Secrets string }

// DefaultScopes are asked for as far as the provider offers them. Any other list is sent as it is.
const DefaultScopes = "email,profile,groups"

// RegisterPrices adds the flags of the prices.
func (o *Flags) RegisterPrices(f *flag.FlagSet) {
	f.Float64Var(&o.Prices.CoreHour, "price-core-hour", 0, "`price` of a CPU core for an hour, which turns savings into money")
	f.Float64Var(&o.Prices.GiBHour, "price-gib-hour", 0, "`price` of a GiB of memory for an hour")
	f.StringVar(&o.Prices.Currency, "price-currency", "", "`name` of the currency, such as EUR")
}

// Register adds all flags.
func (o *Flags) Register(f *flag.FlagSet) {
	o.RegisterPrices(f)
	f.StringVar(&o.Login.Issuer, "login-issuer", "", "`URL` of the cluster's OIDC provider, through which people log in (default: no login)")
	f.StringVar(&o.Login.ClientID, "login-client-id", "", "`ID` of a client there, whose tokens the cluster accepts")
	f.StringVar(&o.Login.URL, "login-url", "", "`URL` of the web UI, as browsers see it")
	f.StringVar(&o.Login.Scopes, "login-scopes", DefaultScopes, "`scopes` to ask for, besides openid; of the default ones, only those that the provider offers")
	f.StringVar(&o.Login.Secrets, "login-secrets", "", "`folder` with the file sessionKey and, if the provider needs them, clientSecret and ca.crt")
}

// Validate returns the first rule that is broken. Guarded says that the server asks the cluster about callers.
func (o *Flags) Validate(guarded bool) error {
	for name, price := range map[string]float64{"core": o.Prices.CoreHour, "gib": o.Prices.GiBHour} {
		if math.IsNaN(price) || price < 0 || price > 1e9 {
			return schemas.Errorf(schemas.CodeInvalidConfig, "--price-%s-hour must be from 0 to 1000000000, but is %g", name, price)
		}
	}
	if strings.ContainsFunc(o.Prices.Currency, unicode.IsControl) {
		return schemas.Errorf(schemas.CodeInvalidConfig, "--price-currency must be a name without control characters, such as EUR, but is %q", o.Prices.Currency)
	}
	switch l := o.Login; {
	case l.Issuer+l.ClientID+l.URL+l.Secrets == "":
	case l.Issuer == "" || l.ClientID == "" || l.URL == "" || l.Secrets == "":
		return schemas.Errorf(schemas.CodeInvalidConfig, "--login-issuer, --login-client-id, --login-url and --login-secrets must be given together")
	case !guarded:
		return schemas.Errorf(schemas.CodeInvalidConfig, "--auth must be kubernetes with a login, but is none")
	}
	return nil
}
