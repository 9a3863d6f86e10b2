package admission

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/util/retry"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// Configurations is the resource of MutatingWebhookConfigurations.
var Configurations = schema.GroupVersionResource{Group: "admissionregistration.k8s.io", Version: "v1", Resource: "mutatingwebhookconfigurations"}

// mostCertificates limits the caBundle. Each process adds one, and the oldest go. A process that still runs
// adds its own again.
const mostCertificates = 16

// identity is the certificate of this process.
type identity struct {
	objects       dynamic.ResourceInterface
	configuration string
	current       atomic.Pointer[tls.Certificate]
}

func (id *identity) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	if c := id.current.Load(); c != nil {
		return c, nil
	}
	return nil, errors.New("there is no certificate yet")
}

// run publishes the certificate again and again, because an upgrade may replace the configuration.
func (id *identity) run(ctx context.Context, log *slog.Logger) {
	for failed := false; ctx.Err() == nil; {
		pause := 30 * time.Second
		limited, cancel := context.WithTimeout(ctx, pause)
		err := retry.RetryOnConflict(retry.DefaultRetry, func() error { return id.publish(limited) })
		cancel()
		if err != nil && !failed && ctx.Err() == nil {
			log.Warn("the webhook's certificate is not published: until it is, a deployment resets a floor for a moment", "configuration", id.configuration, "error", err)
		}
		if failed = err != nil; failed {
			pause = 3 * time.Second
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

func (id *identity) publish(ctx context.Context) error {
	o, err := id.objects.Get(ctx, id.configuration, metav1.GetOptions{})
	if err != nil {
		return err
	}
	webhooks, _ := o.Object["webhooks"].([]any)
	if len(webhooks) != 1 {
		return fmt.Errorf("it must have one webhook, but has %d", len(webhooks))
	}
	webhook, _ := webhooks[0].(map[string]any)
	text := func(path ...string) string {
		s, _, _ := unstructured.NestedString(webhook, append([]string{"clientConfig"}, path...)...)
		return s
	}
	if id.current.Load() == nil {
		host := text("service", "name") + "." + text("service", "namespace") + ".svc"
		if u, err := url.Parse(text("url")); err == nil && u.Host != "" {
			host = u.Hostname()
		}
		c, err := selfSigned(host)
		if err != nil {
			return err
		}
		id.current.Store(c)
	}
	bundle := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: id.current.Load().Certificate[0]})
	others, _ := base64.StdEncoding.DecodeString(text("caBundle")) // the API server has encoded it
	if bytes.Contains(others, bundle) {
		return nil
	}
	for range mostCertificates - 1 {
		var block *pem.Block
		if block, others = pem.Decode(others); block != nil {
			bundle = append(bundle, pem.EncodeToMemory(block)...)
		}
	}
	if err := unstructured.SetNestedField(webhook, base64.StdEncoding.EncodeToString(bundle), "clientConfig", "caBundle"); err != nil {
		return err
	}
	_, err = id.objects.Update(ctx, o, metav1.UpdateOptions{FieldManager: cluster.FieldManager})
	return err
}

// selfSigned returns a certificate that outlasts the process, and that cannot sign others.
func selfSigned(host string) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	c := &x509.Certificate{
		Subject: pkix.Name{CommonName: cluster.FieldManager}, DNSNames: []string{host},
		NotBefore: time.Now().AddDate(0, 0, -1), NotAfter: time.Now().AddDate(20, 0, 0),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, BasicConstraintsValid: true,
	}
	if ip := net.ParseIP(host); ip != nil {
		c.DNSNames, c.IPAddresses = nil, []net.IP{ip}
	}
	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}
