package source

import (
	"errors"
	"syscall"

	"paas/builder/plain"
	"paas/cluster"
)

// DiskFull is an error of the host's: nothing in the source could mend it.
func DiskFull(what string, err error) error {
	return cluster.Errorf(cluster.KindUnplaceable, "disk", "%s: the disk of this host is full", what).Because("%s", plain.Line(err.Error())).
		WithHint("see what is large: docker system df; drop build caches: docker builder prune; then deploy again").Wrap(err)
}

// OutOfSpace reports whether err is about a disk without room.
func OutOfSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
