package history

import (
	"context"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Samples calls add with the buckets of [from, to), component by component. It
// makes the file a source for the collector. Replicas and requests are in every
// bucket with a row that has them. If the rows are a minute apart, samples have the reading of
// each minute. Step must be that of the file.
func (f *File) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	if step != f.Step {
		return schemas.Errorf(schemas.CodeInvalidConfig, "%s: step must be that of its buckets, %s, but is %s", f.Name, f.Step, step)
	}
	minutes := int64(step / time.Minute)
	first, end := from.Unix()/60/minutes, to.Unix()/60/minutes
	var s schemas.Sample
	cpu, memory := f.requests[schemas.CPU], f.requests[schemas.Memory]
	for _, c := range f.components {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		// These are copies, because the passes below shorten them.
		replicas, cpuRequest, memoryRequest, cpuLimit := c.replicas, c.cpuRequest, c.memoryRequest, c.cpuLimit
		target := orZero(c.loadTarget.newest())
		for b, i := range c.buckets.between(first, end) {
			s = schemas.Sample{
				Component: c.id, Start: minuteTime(b * minutes), CPU: c.cpu.at(i), Memory: c.memory.at(i),
				CPURequest: cpuRequest.at(b), MemoryRequest: memoryRequest.at(b), CPULimit: cpuLimit.at(b),
			}
			if v := replicas.at(b); v != nil {
				n := int32(*v)
				s.Replicas = &n
			}
			if f.carries(c) {
				s.Custom = &schemas.Metric{Name: columnNames[loadColumn], Target: max(schemas.MinTarget, target), Usage: c.load.at(i)}
			}
			if u := c.backlog.at(i); u != nil && minutes == 1 {
				s.Backlog = schemas.Readings{u.Mean}
			}
			if u := c.sloMissed.at(i); u != nil && minutes == 1 {
				s.Missed = schemas.Readings{math.Ceil(u.Mean)}
			}
			if s.Readings() == 0 && s.Replicas == nil && s.CPURequest == nil && s.MemoryRequest == nil {
				continue
			}
			if cpu > 0 && c.cpuRequest == nil {
				s.CPURequest = &cpu
			}
			if memory > 0 && c.memoryRequest == nil {
				s.MemoryRequest = &memory
			}
			for _, r := range schemas.Resources() {
				if readings := c.usage(r).minutes.readings(b*minutes, minutes); readings != nil && (r != schemas.Custom || s.Custom != nil) {
					if s.Minutes == nil {
						s.Minutes = map[schemas.Resource]schemas.Readings{}
					}
					s.Minutes[r] = readings
				}
			}
			if err := add(&s); err != nil {
				return err
			}
		}
	}
	return nil
}

// carries reports whether the column load of a component counts.
func (f *File) carries(c *component) bool {
	return c.load.count != nil && (f.load || c.loadTarget.newest() > 0)
}

// at returns the usage in bucket i, or nil if there was no reading.
func (u *usage) at(i int) *schemas.Usage {
	if i >= len(u.count) || u.count[i] == 0 {
		return nil
	}
	return &schemas.Usage{Mean: u.mean[i], Max: u.highest(i), Count: int32(u.count[i])}
}
