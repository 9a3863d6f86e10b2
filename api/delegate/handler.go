package delegate

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/schemas"
)

// maxRequest is the largest size of a request, in bytes.
const maxRequest = 1 << 20

// failure is the response to a change that was not made.
type failure struct {
	Code    schemas.Code `json:"code"`
	Message string       `json:"message"`
}

// Handler makes the changes that a [Client] asks for. It lets in one user only, who must have a token for
// [Audience]: the service account of the API program.
func Handler(c Changes, tokens *access.Cache, user string, log *slog.Logger) http.Handler {
	h := &handler{http.NewServeMux(), tokens, user, log}
	serve(h, submit, c.Submit)
	serve(h, stop, nothing(c.Stop))
	serve(h, trainValues, nothing(c.SetTrainValues))
	serve(h, rollBack, c.RollBack)
	serve(h, sweep, func(ctx context.Context, _ struct{}) (int, error) { return c.Sweep(ctx) })
	if events, ok := c.(EventChecker); ok {
		serve(h, checkEvent, events.CheckEvent)
	}
	return h.mux
}

type handler struct {
	mux    *http.ServeMux
	tokens *access.Cache
	user   string
	log    *slog.Logger
}

// nothing adds an empty result to a function.
func nothing[In any](f func(context.Context, In) error) func(context.Context, In) (struct{}, error) {
	return func(ctx context.Context, in In) (struct{}, error) { return struct{}{}, f(ctx, in) }
}

func serve[In, Out any](h *handler, c change[In, Out], do func(context.Context, In) (Out, error)) {
	h.mux.HandleFunc("POST "+Path+c.name, func(w http.ResponseWriter, r *http.Request) {
		if err := h.admit(r); err != nil {
			refuse(w, http.StatusForbidden, err)
			return
		}
		// A server without deadlines returns an error. It is not one of self-scaling.
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(c.timeout))
		var in In
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequest)).Decode(&in); err != nil {
			refuse(w, http.StatusBadRequest, schemas.Errorf(schemas.CodeInvalidConfig, "change %s: request: %w", c.name, err))
			return
		}
		out, err := do(r.Context(), in)
		if r.Context().Err() != nil {
			// This program ends. The client asks another one.
			panic(http.ErrAbortHandler)
		}
		if err != nil {
			h.log.Warn("a change for the API failed", "change", c.name, "request", in, "error", err)
			refuse(w, http.StatusUnprocessableEntity, err)
			return
		}
		h.log.Info("changed for the API", "change", c.name, "request", in)
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(out) // the client may be gone
	})
}

// admit returns an error unless the request is the API program's.
func (h *handler) admit(r *http.Request) error {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") || token == "" {
		return schemas.Errorf(schemas.CodeInvalidConfig, "a token of %s must be given", h.user)
	}
	address, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		address = r.RemoteAddr
	}
	u, err := h.tokens.Review(r.Context(), token, address)
	if errors.Is(err, access.ErrUnauthenticated) || err == nil && u.Name != h.user {
		return schemas.Errorf(schemas.CodeInvalidConfig, "the token must be one of %s for the audience %s, but is not", h.user, Audience)
	}
	return err
}

func refuse(w http.ResponseWriter, status int, err error) {
	if schemas.CodeOf(err) == schemas.CodeUnavailable {
		status = http.StatusServiceUnavailable
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(failure{schemas.CodeOf(err), err.Error()}) // the client may be gone
}
