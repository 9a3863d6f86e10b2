package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// followHold waits for the floors of a hold that was just created, and reports how many workloads are held. It
// never deletes the event: a controller that is late, or the end of a pause, still brings the floors.
func followHold(ctx context.Context, api *Connection, created *schemas.ScalingEvent, o cli.EventOptions, c cli.Console) error {
	h := &hold{created: created, patience: o.Wait}
	if created.Status.Verdict != "" {
		stage := c.Progress.Stage("waiting for the floors", int(created.Status.Total.Workloads))
		h.wait(ctx, api, stage)
		stage.Fail() // which only removes its line
	}
	if ctx.Err() != nil {
		return cli.Interrupted("the hold was created and goes on; end it with " + eventCommand("delete", created, o))
	}
	verdict, failure := h.outcome()
	report := newEventReport(created, o, c)
	if h.observed != nil && h.observed.Status.Phase != schemas.EventInvalid {
		report = newEventReport(h.observed, o, c)
		report.begun = true
	}
	if !h.deleted() {
		report.closing = createdNote(created, o)
	}
	report.closing = append(report.closing, verdict...)
	err := report.print()
	if o.Output == cli.JSONOutput || o.Output == cli.YAMLOutput {
		c.Warn(verdict, true)
	}
	return cmp.Or(err, failure)
}

// hold is what is known of an event that selfscale hold has created.
type hold struct {
	// created has the check, which is a plan. Observed has the controller's last status, or is nil.
	created, observed *schemas.ScalingEvent
	// unread is the error of the last reading.
	unread   error
	patience time.Duration
}

// wait reads the event until no floor is outstanding, or until none has arrived for too long.
func (h *hold) wait(ctx context.Context, api *Connection, stage *cli.Stage) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	giveUp := time.AfterFunc(h.patience, cancel)
	defer giveUp.Stop()
	const readings = 60
	ticker := time.NewTicker(h.patience / readings)
	defer ticker.Stop()
	for most := int32(0); !h.settled(); {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		h.read(ctx, api)
		if h.observed != nil && h.observed.Status.Total.Held > most {
			most = h.observed.Status.Total.Held
			stage.Set(int(most), int(h.observed.Status.Total.Workloads))
			giveUp.Reset(h.patience)
		}
	}
}

func (h *hold) read(ctx context.Context, api *Connection) {
	e, err := api.ScalingEvent(ctx, h.created.Namespace, h.created.Name)
	if err != nil && ctx.Err() != nil {
		return
	}
	h.unread = err
	if err == nil && e.Status.Phase != "" {
		h.observed = e
	}
}

func (h *hold) deleted() bool { return schemas.CodeOf(h.unread) == schemas.CodeNotFound }

// settled reports whether further readings would tell nothing new.
func (h *hold) settled() bool {
	if h.deleted() || schemas.CodeOf(h.unread) == schemas.CodeInvalidConfig { // such as a missing permission
		return true
	}
	if h.observed == nil {
		return false
	}
	s := &h.observed.Status
	return s.Verdict == "" || s.Phase == schemas.EventEnded || outstanding(s) == 0
}

// outstanding returns the number of workloads whose floor may still arrive.
func outstanding(s *schemas.EventStatus) int32 {
	var n int32
	for i := range s.Workloads {
		w := &s.Workloads[i]
		refused := slices.ContainsFunc(w.Obstacles, func(o schemas.EventObstacle) bool { return o.Reason == "WriteRefused" })
		if w.Floor > w.MinReplicas && !w.Held && !refused {
			n++
		}
	}
	return n
}

// outcome returns the last lines of the report, and an error unless a workload was seen to be held.
func (h *hold) outcome() (verdict []string, failure error) {
	const unknown = "It is not known how many workloads are held."
	last := &cmp.Or(h.observed, h.created).Status
	switch {
	case h.deleted():
		return []string{"The event was deleted, so it holds no workload."}, schemas.Errorf(schemas.CodeNotFound, "the hold has ended")
	case last.Phase == schemas.EventInvalid:
		return []string{"The event holds no workload."}, schemas.Errorf(schemas.CodeInvalidConfig, "the controller does not carry the hold out: %s", last.Message)
	case last.Phase == schemas.EventEnded:
		return []string{"The event is over, so it holds no workload."}, schemas.Errorf(schemas.CodeInvalidData, "the hold has already ended; repeat it with a longer --for")
	case last.Verdict == "":
		return []string{unknown}, schemas.Errorf(schemas.CodeInvalidConfig, "the hold was created, but the controller or the CRD of release 0.3.0 does not report whether its floors are written; compare FLOOR with MINPODS of kubectl get hpa, and run selfscale doctor")
	case h.unread != nil && last.Total.Held == 0:
		return []string{unknown}, schemas.Errorf(schemas.CodeUnavailable, "the hold was created, but its status cannot be read: %v", h.unread)
	case h.observed == nil:
		return []string{unknown}, schemas.Errorf(schemas.CodeUnavailable, "the hold was created, but the controller has not answered within %s; kubectl selfscale doctor checks it, and the hold acts as soon as it runs", h.patience)
	}
	code := schemas.CodeInvalidData
	if late := outstanding(last); late > 0 {
		code = schemas.CodeUnavailable
		verdict = append(verdict, fmt.Sprintf("The floor has not yet been seen on %s. The controller keeps trying.", sizing.Count(late, "autoscaler")))
	}
	if last.Total.Held == 0 {
		failure = schemas.Errorf(code, "no workload is held; the event stays until its end, and holds each workload as soon as it can")
	}
	return append(verdict, heldCount(last)+"."), failure
}

func heldCount(s *schemas.EventStatus) string {
	verb := "are"
	if s.Total.Workloads == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of %s %s held", s.Total.Held, sizing.Count(s.Total.Workloads, "workload"), verb)
}
