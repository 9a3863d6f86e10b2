package bind

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/util/workqueue"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// workers is the number of autoscalers that are written at a time.
	workers = 32
	// QPS is the limit of requests a second for a client that writes floors. It is a limit of its own, so
	// that floors wait for nothing else. An autoscaler needs one request or, without admission, two.
	QPS = 200
)

// job is the work on one autoscaler of many.
type job struct {
	before, after *cluster.Autoscaler
	rise          loan.Value
	floor.Outcome
	err error
}

func (j *job) key() string { return keyOf(j.before) }

func keyOf(a *cluster.Autoscaler) string { return a.Object.GetNamespace() + "/" + a.String() }

// marked returns the autoscalers with an annotation of self-scaling, or with a claim that a
// replacement has left. It ignores the HPA of a ScaledObject, to which KEDA copies the annotations.
func marked(all *cluster.Autoscalers) []*cluster.Autoscaler {
	return slices.DeleteFunc(all.All(), func(a *cluster.Autoscaler) bool {
		return loan.CopiedByKEDA(a.Object) || !recorded(a) && !loan.Claimed(a.Object) && !slices.ContainsFunc(loan.Fields[:], func(f loan.Field) bool { return f.Lent(a.Object) })
	})
}

func recorded(a *cluster.Autoscaler) bool {
	marks := a.Object.GetAnnotations()
	return slices.ContainsFunc(loan.Marks, func(m string) bool { _, ok := marks[m]; return ok }) || a.Owned()
}

// inScope is [marked] for an installation. Unless it names its namespaces, those of Kubernetes itself
// are not among them, and a record there is that of another installation.
func inScope(all *cluster.Autoscalers, installation string, namespaces []string) []*cluster.Autoscaler {
	return slices.DeleteFunc(marked(all), func(a *cluster.Autoscaler) bool {
		return installation != "" && len(namespaces) == 0 && strings.HasPrefix(a.Object.GetNamespace(), "kube-") &&
			a.Object.GetAnnotations()[cluster.AnnotationInstallation] != installation
	})
}

// pending returns a job for each autoscaler that is not as wished, the largest rises first.
func pending(list []*cluster.Autoscaler, installation string, now time.Time, wished wisher) []*job {
	var out []*job
	for _, a := range list {
		w := wished(a)
		w.Installation = installation
		if q := plan(a, w, now); q.due() {
			own := *a
			out = append(out, &job{before: a, after: &own, rise: max(q.rise(), 0), Outcome: floor.Outcome{Untouched: true}})
		}
	}
	slices.SortStableFunc(out, func(a, b *job) int { return cmp.Compare(b.rise, a.rise) })
	return out
}

// work does the jobs, and returns those that have written something. An error stops no other job.
func work(ctx context.Context, client *cluster.Client, jobs []*job, now time.Time, wished wisher) ([]*job, error) {
	begun := time.Now()
	arriving := func(a *cluster.Autoscaler) wish { // a large batch takes seconds
		w := wished(a)
		w.Arrival = now.Add(time.Since(begun).Truncate(time.Second))
		return w
	}
	var s sender
	failures := parallel(ctx, len(jobs), func(i int) (err error) {
		j := jobs[i]
		j.Outcome, err = s.write(ctx, client, j.after, now, arriving)
		return err
	})
	for i, err := range failures {
		jobs[i].err = err
	}
	var done []*job
	errs := []error{ctx.Err()}
	for _, j := range jobs {
		if errs = append(errs, j.err); j.err == nil && !j.Untouched {
			done = append(done, j)
		}
	}
	return done, errors.Join(errs...)
}

// parallel calls do for each index below n, several at a time, and returns the error of each call. After
// ctx has ended, it starts no more calls.
func parallel(ctx context.Context, n int, do func(i int) error) []error {
	errs := make([]error, n)
	workqueue.ParallelizeUntil(ctx, workers, n, func(i int) {
		defer func() { // the caller cannot recover for this goroutine
			if r := recover(); r != nil {
				errs[i] = schemas.Errorf(schemas.CodeInternal, "a write panicked: %v", r)
			}
		}()
		errs[i] = do(i)
	})
	return errs
}
