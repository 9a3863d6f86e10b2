//go:build linux || darwin

package serve

import "syscall"

// space returns the free bytes and the size of the file system of a folder.
func space(folder string) (free, all uint64, known bool) {
	var fs syscall.Statfs_t
	err := syscall.Statfs(folder, &fs)
	return fs.Bavail * uint64(fs.Bsize), fs.Blocks * uint64(fs.Bsize), err == nil && fs.Blocks > 0
}
