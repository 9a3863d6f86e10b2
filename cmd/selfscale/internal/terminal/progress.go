package terminal

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"k8s.io/utils/clock"
)

// The intervals of messages. A line on a terminal changes often, so that it looks alive. A
// log is read later and has few lines.
const (
	quiet        = 2 * time.Second
	terminalTick = 200 * time.Millisecond
	logTick      = 15 * time.Second
)

// Progress writes progress. It shows one stage at a time. A nil Progress writes nothing.
type Progress struct {
	w        io.Writer
	terminal bool
	clock    clock.WithTicker

	stop chan struct{}
	loop sync.WaitGroup

	mu       sync.Mutex
	stage    *Stage
	onScreen int // length of the line on the terminal
}

// isTerminal reports whether f is a terminal that can rewrite a line.
func isTerminal(f *os.File) bool {
	if term := os.Getenv("TERM"); term == "" || term == "dumb" {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0 && f.Name() != os.DevNull
}

// NewProgress returns a reporter that writes to w. Close it after use.
func NewProgress(w io.Writer, terminal bool, c clock.WithTicker) *Progress {
	r := &Progress{w: w, terminal: terminal, clock: c, stop: make(chan struct{})}
	tick := logTick
	if terminal {
		tick = terminalTick
	}
	ticker := c.NewTicker(tick)
	r.loop.Go(func() {
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C():
				r.mu.Lock()
				r.show()
				r.mu.Unlock()
			case <-r.stop:
				return
			}
		}
	})
	return r
}

// Close ends the line of the current stage. Nothing is written after it returns.
func (r *Progress) Close() {
	if r == nil {
		return
	}
	close(r.stop)
	r.loop.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.erase()
	r.stage = nil
}

// Stage starts a stage with the given number of parts, or 0 if that is unknown. It replaces
// a stage that has not ended.
func (r *Progress) Stage(name string, total int) *Stage {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stage = &Stage{r: r, name: name, total: total, began: r.clock.Now()}
	return r.stage
}

// Stage is one part of the work. A nil Stage writes nothing.
type Stage struct {
	r     *Progress
	name  string
	began time.Time

	// Guarded by r.mu.
	done, total int
	shown       bool
	ended       bool
}

// Add adds n completed parts. Several goroutines may call it.
func (s *Stage) Add(n int) {
	if s == nil {
		return
	}
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	s.done += n
}

// Set sets the number of completed parts and of all parts.
func (s *Stage) Set(done, total int) {
	if s == nil {
		return
	}
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	s.done, s.total = done, total
}

// Done ends the stage. After a long stage, it writes a line with the duration. Further calls do
// nothing.
func (s *Stage) Done() { s.end(true) }

// Fail ends the stage without a line, as after an error. It does nothing after Done.
func (s *Stage) Fail() { s.end(false) }

func (s *Stage) end(done bool) {
	if s == nil {
		return
	}
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	r := s.r
	if s.ended {
		return
	}
	s.ended = true
	if r.stage == s {
		r.stage = nil
	}
	r.erase()
	if took := r.clock.Since(s.began); done && (took >= quiet || s.shown) {
		fmt.Fprintf(r.w, "%s: done in %s\n", s.name, seconds(took))
	}
}

// show writes the state of the current stage.
func (r *Progress) show() {
	s := r.stage
	if s == nil || r.clock.Since(s.began) < quiet {
		return
	}
	line := s.name
	if s.total > 0 {
		line += fmt.Sprintf(" %d/%d (%d %%)", s.done, s.total, 100*min(s.done, s.total)/s.total)
	} else if s.done > 0 {
		line += fmt.Sprintf(" %d", s.done)
	}
	line += ", " + seconds(r.clock.Since(s.began))
	s.shown = true
	if !r.terminal {
		fmt.Fprintln(r.w, line)
		return
	}
	pad := max(0, r.onScreen-len(line))
	fmt.Fprintf(r.w, "\r%s%s", line, strings.Repeat(" ", pad))
	r.onScreen = len(line)
}

// erase clears the terminal's line.
func (r *Progress) erase() {
	if r.onScreen > 0 {
		fmt.Fprintf(r.w, "\r%s\r", strings.Repeat(" ", r.onScreen))
		r.onScreen = 0
	}
}

func seconds(d time.Duration) string {
	if d < 10*time.Second {
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}
