//go:build !linux

package archive

// measureDisk returns zeros, because the clients for other systems only read buckets.
func measureDisk(string) (freeBytes, totalBytes int64) { return 0, 0 }
