package admission

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"reflect"
	"strconv"
	"sync"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// DefaultPort is the port of the webhook, unless the chart sets another one.
const DefaultPort = 9443

// Run is [RunOn] with [DefaultPort].
func Run(ctx context.Context, client *cluster.Client, configuration string, log *slog.Logger) {
	RunOn(ctx, client, configuration, DefaultPort, log)
}

// RunOn calls [Serve] on a port, unless configuration is "". Floors work without the webhook, so a
// failure is only logged.
func RunOn(ctx context.Context, client *cluster.Client, configuration string, port int, log *slog.Logger) {
	if configuration == "" {
		return
	}
	l, err := net.Listen("tcp", ":"+strconv.Itoa(port))
	if err == nil {
		err = Serve(ctx, client, configuration, l, log)
	}
	if err != nil {
		log.Error("the webhook is not served: a deployment resets a floor for a moment", "error", err)
	}
}

// The webhook asks for no login: it only computes with what it is sent. These limit what a caller can cost.
const (
	largestReview = 1 << 20
	mostReviews   = 16 // at a time
	reviewTime    = 5 * time.Second
)

// Serve runs [Keep] as the webhook of a MutatingWebhookConfiguration, until ctx ends. It makes its own
// certificate, whose key never leaves the process, and keeps it in the caBundle of that configuration.
func Serve(ctx context.Context, client *cluster.Client, configuration string, l net.Listener, log *slog.Logger) error {
	id := &identity{objects: client.Dynamic.Resource(Configurations), configuration: configuration}
	server := &http.Server{
		Handler: handler(), ReadTimeout: reviewTime, WriteTimeout: reviewTime, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 32 << 10,
		TLSConfig: &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: id.certificate},
		ErrorLog:  slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	serving, stop := context.WithCancel(ctx)
	var all sync.WaitGroup
	all.Go(func() {
		id.run(serving, log)
		_ = server.Shutdown(context.WithoutCancel(ctx)) // each request has a time limit
	})
	err := server.ServeTLS(l, "", "")
	stop()
	all.Wait()
	if ctx.Err() != nil {
		return nil
	}
	return schemas.Errorf(schemas.CodeUnavailable, "admission webhook: %w", err)
}

func handler() http.Handler {
	busy := make(chan struct{}, mostReviews)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case busy <- struct{}{}:
			defer func() { <-busy }()
		case <-r.Context().Done():
			return
		}
		var review admissionv1.AdmissionReview
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, largestReview)).Decode(&review); err != nil || review.Request == nil {
			// With failurePolicy Ignore, the API server goes on.
			http.Error(w, "the body must be an AdmissionReview of at most 1 MiB", http.StatusBadRequest)
			return
		}
		answer := &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: true}
		answer.Patch, answer.Warnings = patch(review.Request)
		if answer.Patch != nil {
			answer.PatchType = ptr.To(admissionv1.PatchTypeJSONPatch)
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(admissionv1.AdmissionReview{TypeMeta: review.TypeMeta, Response: answer}) // the caller may be gone
	})
}

// patch returns the JSON patch for a request, or nil, and the warnings.
func patch(q *admissionv1.AdmissionRequest) ([]byte, []string) {
	var old, sent unstructured.Unstructured
	var options metav1.UpdateOptions
	if cmp.Or(old.UnmarshalJSON(q.OldObject.Raw), sent.UnmarshalJSON(q.Object.Raw), json.Unmarshal(q.Options.Raw, &options)) != nil {
		return nil, nil
	}
	kept := sent.DeepCopy()
	warnings := keep(&old, kept, options.FieldManager, time.Now())
	var operations []map[string]any
	for _, part := range []string{"metadata", "spec"} {
		if !reflect.DeepEqual(kept.Object[part], sent.Object[part]) {
			operations = append(operations, map[string]any{"op": "add", "path": "/" + part, "value": kept.Object[part]})
		}
	}
	if operations == nil {
		return nil, warnings
	}
	data, _ := json.Marshal(operations) // it was JSON before
	return data, warnings
}
