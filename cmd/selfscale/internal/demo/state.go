package demo

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// state is the state of a cluster that a restart of the process must keep: the
// time, and the settings of its operators. The store has the usage and the
// decisions.
type state struct {
	Now         time.Time                `json:"now"`
	Policies    []v1alpha1.ScalingPolicy `json:"policies"`
	TrainValues api.TrainValues          `json:"trainValues"`
	Paused      []string                 `json:"paused,omitempty"`

	Events  []storedEvent                    `json:"events,omitempty"`
	Periods map[string][]schemas.EventPeriod `json:"periods,omitempty"`
}

// keepEvery is the time between two writes of the clock. A process that was killed
// continues a moment earlier, and finds the runs since then completed.
const keepEvery = 5 * time.Second

// restore sets the state of the cluster from its file, if there is one.
func (c *Cluster) restore() error {
	if c.file == "" {
		return nil
	}
	data, err := os.ReadFile(c.file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return schemas.WithCode(schemas.CodeUnavailable, err)
	}
	var s state
	if err := json.Unmarshal(data, &s); err != nil {
		return schemas.Errorf(schemas.CodeInvalidData, "state %s: %w", c.file, err)
	}
	end := ReplayEnd.AddDate(0, 0, 7*Repeats)
	if s.Now.Before(ReplayStart) || s.Now.After(end) || !s.Now.Equal(s.Now.Truncate(time.Minute)) {
		return schemas.Errorf(schemas.CodeInvalidData, "state %s: now must be a whole minute from %s to %s, but is %s",
			c.file, ReplayStart.Format(time.RFC3339), end.Format(time.RFC3339), s.Now.Format(time.RFC3339))
	}
	if err := s.TrainValues.Validate(); err != nil {
		return schemas.Errorf(schemas.CodeInvalidData, "state %s: %w", c.file, err)
	}
	for i := range s.Policies {
		p := &s.Policies[i]
		dropInvalidProtection(&p.Spec.Settings)
		for j := range p.Spec.Components {
			dropInvalidProtection(&p.Spec.Components[j].Settings)
		}
		if err := c.check(p); err != nil {
			return schemas.Errorf(schemas.CodeInvalidData, "state %s: policy of %s: %w", c.file, p.Spec.Service, err)
		}
		if c.policies[p.Spec.Service] != nil {
			c.policies[p.Spec.Service] = p
		}
	}
	c.trainValues, c.paused = s.TrainValues, s.Paused
	c.events = s.Events
	c.periods = s.Periods
	if err := c.sim.Step(s.Now); err != nil {
		return err
	}
	c.clock.SetTime(s.Now)
	return nil
}

// dropInvalidProtection removes a protection that earlier releases stored without a check, and treated as the default.
func dropInvalidProtection(s *schemas.Settings) {
	(&schemas.Settings{Protection: s.Protection}).Check(func(string, string) { s.Protection = nil })
}

// keepTime writes the time and the current settings.
func (c *Cluster) keepTime() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.keep(c.policies, c.trainValues)
}

// keep writes the settings and the time, completely or not at all. The caller
// holds the lock.
func (c *Cluster) keep(policies map[string]*v1alpha1.ScalingPolicy, values api.TrainValues) error {
	if c.file == "" {
		return nil
	}
	s := state{Now: c.clock.Now().UTC(), TrainValues: values, Paused: c.paused, Events: c.events, Periods: c.periods}
	for _, name := range slices.Sorted(maps.Keys(policies)) {
		s.Policies = append(s.Policies, *policies[name])
	}
	data, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return schemas.WithCode(schemas.CodeInternal, err)
	}
	if err := writeState(c.file, append(data, '\n')); err != nil {
		return schemas.Errorf(schemas.CodeUnavailable, "state %s cannot be kept: %w", c.file, err)
	}
	return nil
}

func writeState(file string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
		return err
	}
	temp, err := os.CreateTemp(filepath.Dir(file), ".state-*")
	if err != nil {
		return err
	}
	defer os.Remove(temp.Name()) // it no longer exists after a success
	_, err = temp.Write(data)
	if err == nil {
		err = temp.Sync()
	}
	if err := errors.Join(err, temp.Close()); err != nil {
		return err
	}
	return os.Rename(temp.Name(), file)
}
