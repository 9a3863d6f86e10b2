package serve

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"syscall"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/cmd/internal/stores"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/installation"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/filebucket"
	"github.com/self-scaling/self-scaling/store/artifact/metered"
)

// retain reads --retention. A demonstration keeps less than an installation, unless it is told otherwise.
func (w *world) retain(text string) error {
	var i installation.Installation
	if err := yaml.UnmarshalStrict([]byte(text), &i.Retention); err != nil {
		return schemas.Errorf(schemas.CodeInvalidConfig, "--retention must be YAML such as '{decisions: 2160h}', but is %q: %w", text, err)
	}
	keep, when, enabled, err := i.Sweep()
	if w.simulation == nil || text != "" {
		w.retention = keep
	}
	if enabled {
		w.sweeps = &controller.Retention{SweepOptions: w.retention, Schedule: when}
	}
	return err
}

// folderOf returns the folder that --data names, or "".
func folderOf(data string) string {
	if !stores.IsURL(data) {
		return data
	}
	if u, err := url.Parse(data); err == nil && u.Scheme == "file" {
		return u.Path
	}
	return ""
}

// openEvenIfFull opens a store, also one whose volume has no room for the probe: only a process that runs
// gives floors back, and makes room.
func openEvenIfFull(ctx context.Context, location string, options artifact.Options) (*artifact.Store, error) {
	store, err := artifact.Open(ctx, location, stores.Drivers, options)
	if full := errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT); !full || folderOf(location) == "" {
		return store, err
	}
	bucket, err := filebucket.New(folderOf(location))
	if err != nil {
		return nil, err
	}
	return artifact.New(bucket, options), nil
}

const (
	// A volume is almost full if less than a fifth of it is free, and less than plenty bytes. The alert
	// SelfScalingVolumeAlmostFull has the same rule.
	plenty = 2 << 30
	// warnEvery is the time between two warnings.
	warnEvery = time.Hour
)

// watchVolume measures the volume of the store until ctx ends. If it is almost full, it warns, and does not
// wait for the nightly sweep.
func (s *server) watchVolume(ctx context.Context) {
	measured := metered.Volume(s.metrics)
	var warned time.Time
	for ctx.Err() == nil {
		free, all, known := space(folderOf(s.options.Data))
		if known {
			measured(free, all)
		}
		if known && free < min(all/5, plenty) && time.Since(warned) >= warnEvery {
			warned = time.Now()
			s.makeRoom(ctx, fmt.Sprintf("the volume of the store has %d of %d MiB free: enlarge it, or shorten the retention; on a full one there are no new floors", free>>20, all>>20))
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Minute):
		}
	}
}

func (s *server) makeRoom(ctx context.Context, warning string) {
	s.log.Warn(warning)
	if s.world.notify != nil {
		s.world.notify(controller.Notice{Warning: true, Reason: "VolumeAlmostFull", Message: warning})
	}
	if s.world.sweeps == nil {
		return
	}
	if _, err := s.sweep(ctx); err != nil && ctx.Err() == nil {
		s.log.Warn("the store cannot be swept", "error", err)
	}
}
