package archive

import "syscall"

// measureDisk returns the free and the total space of a directory's file system, or zeros if they are unknown.
func measureDisk(dir string) (freeBytes, totalBytes int64) {
	var disk syscall.Statfs_t
	if syscall.Statfs(dir, &disk) != nil {
		return 0, 0
	}
	return int64(disk.Bavail) * disk.Bsize, int64(disk.Blocks) * disk.Bsize
}
