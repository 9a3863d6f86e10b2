package s3bucket

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// Config is the location of a bucket and the way to reach it. Only Bucket is required.
type Config struct {
	Bucket string
	// Prefix is added before every key, with a '/' between them.
	Prefix string
	// Endpoint is host or host:port of the server. The default is AWS.
	Endpoint string
	// Region is the region of the bucket. The default is AWS_REGION or
	// AWS_DEFAULT_REGION, then us-east-1 or, for AWS, the region that its server
	// returns.
	Region string
	// Insecure selects plain HTTP.
	Insecure bool
	// CA is a PEM file with certificate authorities, in addition to those of the
	// system.
	CA string
	// Timeout is the longest time without any data from or to the server. The
	// default is 30 s.
	Timeout time.Duration
	// Attempts is the largest number of attempts after temporary errors. The
	// default is 4. After the status 429 there are twice as many.
	Attempts int
	// Backoff is the pause before the second attempt. It doubles for each
	// further one. The default is 200 ms.
	Backoff time.Duration
	// Credentials replace the search in the package comment.
	Credentials *credentials.Credentials
	// Transport replaces the HTTP transport, CA included. For tests.
	Transport http.RoundTripper
}

// parse reads a store URL.
func parse(u *url.URL) (Config, error) {
	q, err := artifact.CheckQuery(u, "endpoint", "region", "insecure", "ca", "timeout")
	if err != nil {
		return Config{}, err
	}
	if u.Opaque != "" || u.Host == "" {
		return Config{}, schemas.Errorf(schemas.CodeInvalidConfig, "s3: store URL must have the form s3://bucket/prefix?endpoint=host:port")
	}
	c := Config{
		Bucket:   u.Host,
		Prefix:   strings.Trim(u.Path, "/"),
		Endpoint: q.Get("endpoint"),
		Region:   q.Get("region"),
		CA:       q.Get("ca"),
	}
	switch v := q.Get("insecure"); v {
	case "", "false":
	case "true":
		c.Insecure = true
	default:
		return Config{}, c.invalid("insecure must be true or false, but is %q", v)
	}
	if v := q.Get("timeout"); v != "" {
		c.Timeout, err = time.ParseDuration(v)
		if err != nil || c.Timeout <= 0 {
			return Config{}, c.invalid("timeout must be a positive duration as 30s, but is %q", v)
		}
	}
	return c, nil
}

// complete checks the configuration and sets the defaults.
func (c Config) complete(platform *agent) (Config, error) {
	if c.Bucket == "" || strings.ContainsAny(c.Bucket, ":/") {
		return c, c.invalid("bucket's name must be letters, digits, '-' and '.', but is %q", c.Bucket)
	}
	if c.Prefix != "" {
		if err := artifact.ValidateKey(c.Prefix); err != nil || len(c.Prefix) > 100 {
			return c, c.invalid("prefix must be a key of at most 100 bytes, but is %q", c.Prefix)
		}
	}
	if strings.ContainsAny(c.Endpoint, "/@?#") {
		// The error does not repeat the value, because a value with an '@' may
		// contain a password.
		return c, c.invalid("endpoint must be host or host:port without a scheme, a user or a path")
	}
	if c.Endpoint != "" {
		if host, port, err := net.SplitHostPort(c.Endpoint); err == nil {
			if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || host == "" {
				return c, c.invalid("endpoint must be host or host:port, but is %q", c.Endpoint)
			}
		}
	}
	for _, name := range []string{"AWS_REGION", "AWS_DEFAULT_REGION"} {
		if c.Region == "" {
			c.Region = os.Getenv(name)
		}
	}
	if c.Endpoint == "" {
		c.Endpoint = "s3.amazonaws.com"
	} else if c.Region == "" {
		c.Region = "us-east-1"
	}
	if c.Timeout == 0 {
		c.Timeout = 30 * time.Second
	}
	if c.Attempts == 0 {
		c.Attempts = 4
	}
	if c.Backoff == 0 {
		c.Backoff = 200 * time.Millisecond
	}
	if c.Transport == nil {
		t, err := c.transport()
		if err != nil {
			return c, err
		}
		c.Transport = t
	}
	if c.Credentials == nil {
		c.Credentials = credentials.NewChainCredentials([]credentials.Provider{
			&credentials.EnvAWS{},
			&credentials.EnvMinio{},
			&credentials.FileAWSCredentials{},
			&credentials.IAM{Client: &http.Client{Transport: platform, Timeout: 5 * time.Second}},
		})
	}
	return c, nil
}

func (c Config) transport() (*http.Transport, error) {
	t := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: min(c.Timeout, 5*time.Second), KeepAlive: 30 * time.Second}).DialContext,
		TLSHandshakeTimeout: min(c.Timeout, 10*time.Second),
		MaxIdleConns:        64,
		MaxIdleConnsPerHost: 32,
		IdleConnTimeout:     time.Minute,
		// Objects are returned in their stored form.
		DisableCompression: true,
		TLSClientConfig:    &tls.Config{MinVersion: tls.VersionTLS12},
	}
	if c.CA == "" {
		return t, nil
	}
	pem, err := os.ReadFile(c.CA)
	if err != nil {
		return nil, c.invalid("file of authorities cannot be read: %w", err)
	}
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	if !pool.AppendCertsFromPEM(pem) {
		return nil, c.invalid("file of authorities %s must hold certificates in PEM form", c.CA)
	}
	t.TLSClientConfig.RootCAs = pool
	return t, nil
}

// invalid returns an error about the configuration.
func (c Config) invalid(format string, args ...any) error {
	return schemas.Errorf(schemas.CodeInvalidConfig, "s3 store %s: "+format, append([]any{c.Bucket}, args...)...)
}
