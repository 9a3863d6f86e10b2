package metered

import "github.com/prometheus/client_golang/prometheus"

// Volume registers the metric of a store's volume, and returns the function that sets it, in bytes.
func Volume(r prometheus.Registerer) func(free, all uint64) {
	v := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "selfscaling_store_volume_bytes", Help: "Size of the volume of the store, by part: free or all."}, []string{"part"})
	r.MustRegister(v)
	return func(free, all uint64) {
		v.WithLabelValues("free").Set(float64(free))
		v.WithLabelValues("all").Set(float64(all))
	}
}
