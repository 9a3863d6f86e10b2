package client

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// eventReport prints an event for people: its workloads, the causes of its obstacles, and last the verdict.
type eventReport struct {
	event   *schemas.ScalingEvent // as the server has sent it
	status  *schemas.EventStatus
	console cli.Console
	form    string
	// begun says that the status is what the controller has observed since the ramp began, and not a check.
	begun bool
	// closing has the last lines.
	closing []string
}

func newEventReport(e *schemas.ScalingEvent, o cli.EventOptions, c cli.Console) *eventReport {
	r := &eventReport{event: e, status: &e.Status, console: c, form: o.Output}
	if e.Status.Verdict == "" {
		r.status = fromOldRelease(e)
	}
	return r
}

// fromOldRelease returns the status of release 0.3.0 with a verdict and causes, and without the commands that
// could lower a minimum or raise an unrelated quota.
func fromOldRelease(e *schemas.ScalingEvent) *schemas.EventStatus {
	s := e.Status
	s.Workloads = slices.Clone(s.Workloads)
	for i := range s.Workloads {
		w := &s.Workloads[i]
		w.Obstacles = slices.Clone(w.Obstacles)
		for k, o := range w.Obstacles {
			if o.Reason == "NoAutoscaler" || o.Reason == "Quota" {
				w.Obstacles[k].Command = ""
			}
		}
	}
	s.Warnings = []string{"This installation or its CRD is of release 0.3.0. It reports its plan and not what it observes, and has no --include-shadow."}
	s.Unchecked = []string{"the room on nodes", "whether floors can be written and pods can be created"}
	event.Recount(&e.Spec, &s, s.Start)
	return &s
}

// state returns the phase and the progress of an event that exists, and then its verdict.
func (r *eventReport) state() []string {
	s := r.status
	switch s.Phase {
	case schemas.EventScheduled:
		return []string{"Scheduled: " + s.Verdict}
	case schemas.EventRampingUp, schemas.EventActive:
		progress := fmt.Sprintf("%s: %d of %d planned pods are Ready.", s.Phase, s.Total.Ready, s.Total.Planned)
		if r.event.Status.Verdict != "" {
			progress += " " + heldCount(s) + "."
		}
		return []string{progress, s.Verdict}
	}
	return []string{fmt.Sprintf("%s: %s", s.Phase, s.Message)}
}

const (
	// screenLines is the height that a report keeps to by leaving workloads out, unless it is wide.
	screenLines = 24
	// fewWorkloads is the number of workloads up to which all are listed anyway.
	fewWorkloads = 10
)

// print writes the report in its form.
func (r *eventReport) print() error {
	if done, err := cli.WriteAnswer(r.console.Out, r.form, r.event); done {
		return err
	}
	s := r.status
	head := r.paragraph(r.head())
	tail := r.paragraph(r.obstacles()) + r.paragraph(r.limits()) + r.paragraph(r.closing)
	var table strings.Builder
	if len(s.Workloads) > 0 {
		rows := len(s.Workloads)
		if r.form != cli.WideOutput && rows > fewWorkloads {
			const frame = 4 // the headings, the line for the other workloads, the rule and the total
			rows = min(rows, max(0, screenLines-frame-strings.Count(head+tail, "\n")))
		}
		table.WriteString("\n")
		_ = r.table(rows).Print(&table) // a Builder does not fail
	}
	_, err := io.WriteString(r.console.Out, strings.TrimPrefix(head, "\n")+table.String()+tail)
	return err
}

// paragraph returns some lines after an empty one. In a terminal, it breaks those that are no commands.
func (r *eventReport) paragraph(lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	var b strings.Builder
	for _, line := range lines {
		text := strings.TrimLeft(line, " ")
		indent := line[:len(line)-len(text)]
		text = printable(text)
		command := strings.HasPrefix(text, "kubectl ") || strings.HasPrefix(text, "selfscale ")
		if r.console.Width > 0 && !command {
			text = strings.ReplaceAll(cli.WrapText(text, r.console.Width-len(indent)), "\n", "\n"+indent)
		}
		b.WriteString("\n" + indent + text)
	}
	return b.String() + "\n"
}

// printable keeps a message of Kubernetes, which a webhook may have written, on one line and out of the
// terminal's controls.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

func (r *eventReport) head() []string {
	e := r.event
	s := r.status
	lines := []string{fmt.Sprintf("Event %s/%s: %s, from %s to %s.", e.Namespace, e.Name, cmp.Or(s.Amount, e.Spec.Amount()), localTime(e, s.Start), localTime(e, s.End))}
	if s.RampStart.Before(s.Start) {
		lines = append(lines, fmt.Sprintf("The floors rise from %s on.", localTime(e, s.RampStart)))
	}
	return lines
}

// obstacles returns each cause with its remedy. A wide report also has every workload's obstacles and commands.
func (r *eventReport) obstacles() []string {
	var lines []string
	for _, c := range r.status.Causes {
		if r.form == cli.WideOutput {
			lines = append(lines, r.wholeCause(c)...)
		} else {
			lines = append(lines, shortCause(c)...)
		}
	}
	return lines
}

func shortCause(c schemas.EventCause) []string {
	who := c.Example
	if c.Workloads > 1 {
		who = fmt.Sprintf("%d workloads, such as %s", c.Workloads, c.Example)
	}
	found := fmt.Sprintf("%s blocks %s: %s", c.Reason, who, c.Message)
	switch {
	case c.Command != "":
		return []string{found, "  " + c.Remedy, "  " + c.Command}
	case c.Commands > 0:
		return []string{found, fmt.Sprintf("  %s -o wide has %s for that.", c.Remedy, sizing.Count(c.Commands, "command"))}
	}
	return []string{found, "  " + c.Remedy}
}

func (r *eventReport) wholeCause(c schemas.EventCause) []string {
	lines := []string{fmt.Sprintf("%s blocks %s. %s", c.Reason, sizing.Count(c.Workloads, "workload"), c.Remedy)}
	var commands []string
	for _, w := range r.status.Workloads {
		for _, o := range w.Obstacles {
			if o.Reason != c.Reason {
				continue
			}
			lines = append(lines, fmt.Sprintf("  %s: %s", w.ID(), o.Message))
			if o.Command != "" && !slices.Contains(commands, "  "+o.Command) {
				commands = append(commands, "  "+o.Command)
			}
		}
	}
	return append(lines, commands...)
}

// limits returns the warnings, and what was not checked.
func (r *eventReport) limits() []string {
	s := r.status
	var lines []string
	if slices.ContainsFunc(s.Causes, func(c schemas.EventCause) bool { return c.Command != "" || c.Commands > 0 && r.form == cli.WideOutput }) {
		lines = append(lines, "If the objects come from Git, change them there instead of running the commands.")
	}
	for _, warning := range s.Warnings {
		lines = append(lines, "Warning: "+warning)
	}
	if len(s.Unchecked) > 0 {
		lines = append(lines, "Not checked: "+strings.Join(s.Unchecked, "; ")+".")
	}
	return lines
}
