package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
)

// pod has the fields that say why a pod is not Ready.
type pod struct {
	Metadata struct{ Name, DeletionTimestamp string }
	Status   struct {
		Conditions        []struct{ Type, Status, Reason, Message string }
		ContainerStatuses []struct {
			State struct {
				Waiting *struct{ Reason, Message string }
			}
		}
	}
}

// obstacle says why a pod is not Ready, or returns "".
func (p *pod) obstacle() string {
	if p.Metadata.DeletionTimestamp != "" {
		return "it is being replaced"
	}
	for _, c := range p.Status.ContainerStatuses {
		if w := c.State.Waiting; w != nil {
			return strings.TrimSuffix(w.Reason+": "+w.Message, ": ")
		}
	}
	for _, c := range p.Status.Conditions {
		switch {
		case c.Type == "PodScheduled" && c.Status == "False":
			return c.Reason + ": " + c.Message
		case c.Type == "Ready" && c.Status == "True":
			return ""
		}
	}
	return "it is starting"
}

// showProgress prints each new reason why the standalone pod is not Ready, until stop is called.
func (c cluster) showProgress(ctx context.Context, out io.Writer) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var done sync.WaitGroup
	done.Go(func() {
		for shown := ""; ctx.Err() == nil; {
			if state := c.waitingFor(ctx); state != "" && state != shown {
				fmt.Fprintln(out, "waiting for", state)
				shown = state
			}
			select {
			case <-ctx.Done():
			case <-time.After(2 * time.Second):
			}
		}
	})
	return func() {
		cancel()
		done.Wait()
	}
}

// waitingFor describes what Helm waits for, or returns "" if that is unknown.
func (c cluster) waitingFor(ctx context.Context) string {
	var pods struct{ Items []pod }
	if c.get(ctx, &pods, "pods", "--namespace", release, "--selector", "app.kubernetes.io/component=standalone") != nil {
		return ""
	}
	if len(pods.Items) == 0 {
		return "the pod to be created; if that takes long, kubectl --namespace " + release + " get events says why"
	}
	p := &pods.Items[0]
	if why := p.obstacle(); why != "" {
		return "pod " + p.Metadata.Name + ": " + why
	}
	return ""
}

// lockedWriter lets Helm and the progress share an output.
type lockedWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (l *lockedWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(p)
}
