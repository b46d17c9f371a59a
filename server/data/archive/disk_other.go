//go:build !linux

package archive

// diskOf returns zeros, because the clients for other systems only read buckets.
func diskOf(string) (freeBytes, totalBytes int64) { return 0, 0 }
