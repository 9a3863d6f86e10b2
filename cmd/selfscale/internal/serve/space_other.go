//go:build !linux && !darwin

package serve

// space knows nothing about the file systems here.
func space(string) (free, all uint64, known bool) { return 0, 0, false }
