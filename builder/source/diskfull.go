package source

import (
	"errors"
	"syscall"

	"paas/builder/plain"
	"paas/cluster"
)

// DiskFull returns the error for a full disk. It blames the host, because no change to the source could fix it.
func DiskFull(what string, err error) error {
	return cluster.Errorf(cluster.KindUnplaceable, "disk", "%s: this node's disk is full", what).
		Because("%s", plain.Line(err.Error())).
		WithFixes(cluster.FreeSpace()).Wrap(err)
}

// OutOfSpace reports whether err means that a disk or quota is full.
func OutOfSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
