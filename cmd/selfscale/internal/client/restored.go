package client

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// restorePatience is how long a pause waits after the last autoscaler was restored.
var restorePatience = 30 * time.Second

// briefLook limits a look at the autoscalers that a command can do without.
const briefLook = 5 * time.Second

// restoration observes what a pause does to the autoscalers of some services or, without any, of all.
type restoration struct {
	api      *client.Client
	services map[service]bool
	// seen are the autoscalers that have had our settings at any look.
	seen map[string]wire.Override
}

// restored is what a pause was seen to do.
type restored struct {
	Restored  int             `json:"restored"`
	Remaining []wire.Override `json:"remaining,omitempty"`
	Unread    []string        `json:"unread,omitempty"`
}

// observeRestoration takes the look before a pause, which must not wait long for that.
func observeRestoration(ctx context.Context, api *client.Client, services ...service) *restoration {
	r := &restoration{api: api, services: map[service]bool{}, seen: map[string]wire.Override{}}
	for _, s := range services {
		r.services[s] = true
	}
	ctx, cancel := context.WithTimeout(ctx, briefLook)
	defer cancel()
	_, _ = r.look(ctx) // the next look reports a lasting error
	return r
}

func (r *restoration) look(ctx context.Context) (*restored, error) {
	all, err := r.api.Overrides(ctx)
	if err != nil {
		return nil, err
	}
	out := &restored{Remaining: all.Items, Unread: all.Unread}
	if len(r.services) > 0 {
		out.Remaining = slices.DeleteFunc(out.Remaining, func(o wire.Override) bool { return !r.services[service{o.Namespace, o.Service}] })
		out.Unread = slices.DeleteFunc(out.Unread, func(namespace string) bool { return !r.hasServiceIn(namespace) })
	}
	for _, o := range out.Remaining {
		r.seen[o.Namespace+"/"+o.Autoscaler] = o
	}
	for _, name := range slices.Sorted(maps.Keys(r.seen)) {
		if slices.Contains(out.Unread, r.seen[name].Namespace) { // out of sight is not restored
			out.Remaining = append(out.Remaining, r.seen[name])
		}
	}
	out.Restored = len(r.seen) - len(out.Remaining)
	return out, nil
}

func (r *restoration) hasServiceIn(namespace string) bool {
	for s := range r.services {
		if s.namespace == namespace {
			return true
		}
	}
	return false
}

// complete reports whether a pause has done its work. The namespace of a paused service exists, whereas any other
// unread one may be deleted.
func (r *restoration) complete(state *restored) bool {
	return len(state.Remaining) == 0 && (len(r.services) == 0 || len(state.Unread) == 0)
}

// wait returns when all autoscalers are restored, or with an error when nothing more happens. The result is nil
// if the server cannot tell, or did not answer.
func (r *restoration) wait(ctx context.Context) (*restored, error) {
	best := 0
	for progress := time.Now(); ; {
		state, err := r.look(ctx)
		switch {
		case schemas.CodeOf(err) == schemas.CodeNotFound: // an earlier release, or the demonstration
			return nil, nil
		case err == nil && r.complete(state):
			return state, nil
		case err == nil && state.Restored > best:
			best = state.Restored
			progress = time.Now()
		}
		if time.Since(progress) >= restorePatience || ctx.Err() != nil {
			return state, unfinished(state, err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

func unfinished(state *restored, err error) error {
	if err == nil && len(state.Remaining) == 0 {
		err = schemas.Errorf(schemas.CodeUnavailable, "the installation may not read those in %s", strings.Join(state.Unread, ", "))
	}
	if err != nil {
		return fmt.Errorf("the pause is set, but it is not known whether the autoscalers are restored: %w", err)
	}
	first := state.Remaining[0]
	return schemas.Errorf(schemas.CodeUnavailable, "the pause is set, but %d autoscalers are not restored, such as %s in %s; selfscale doctor looks for the cause, and selfscale release restores them without the controller",
		len(state.Remaining), first.Autoscaler, first.Namespace)
}

// write describes a result of [restoration.wait].
func (s *restored) write(out, log io.Writer) {
	if s == nil {
		fmt.Fprintln(log, "Warning: the server does not say whether the autoscalers are restored.")
		return
	}
	fmt.Fprintf(out, "autoscalers restored: %d, remaining: %d\n", s.Restored, len(s.Remaining))
	if len(s.Unread) > 0 {
		fmt.Fprintf(log, "Warning: the autoscalers in %s were not checked, because the namespace is deleted or the installation may not read it. If it exists, run: selfscale release --all --namespace %[1]s\n", strings.Join(s.Unread, ","))
	}
}
