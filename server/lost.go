package server

import (
	"errors"
	"io/fs"
	"os"
	"slices"

	"paas/cluster"
	"paas/identity"
	"paas/store"
)

// wasUsed reports whether a server has run in the directory, or was restored into it. An interrupted first start leaves
// none of these files, because they are written after the Raft log.
func (l layout) wasUsed() bool {
	return slices.ContainsFunc([]string{"hooks/*-receive", "git/*.git", "registry/address"}, func(pattern string) bool {
		found, _ := fs.Glob(os.DirFS(l.dir), pattern) // the patterns are valid
		return found != nil
	})
}

// missing reports whether a file is absent or empty. Other errors are left to its reader.
func missing(path string) bool {
	info, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0
}

// checkComplete refuses a directory that has lost a part of its cluster. A server would make that part again, and then
// delete the repositories, images and containers that its empty state does not name.
func (l layout) checkComplete() error {
	log, node := store.LogPath(l.raft()), identity.NodePath(l.node())
	var needed []string
	switch {
	case l.wasUsed() || !missing(log):
		needed = []string{log, l.settings(), l.sealKey(), node}
	case !missing(l.settings()):
		needed = []string{l.sealKey()}
	}
	if i := slices.IndexFunc(needed, missing); i >= 0 {
		return l.errLost(needed[i])
	}
	return nil
}

// errLost names the ways out for a directory that lacks a file.
func (l layout) errLost(file string) error {
	back := "if the file was moved, or its disk is not mounted, put it back"
	if file == l.sealKey() || file == l.settings() {
		back = "put the file back, or copy it from another server or from a directory with a restored backup"
	}
	return cluster.Conflict("state_missing", "the server cannot start from %s", l.dir).
		Because("the directory belongs to a cluster, but %s is missing or empty; nothing was changed", file).
		WithFixes(cluster.Fix{Text: back},
			cluster.NewFix("or move the directory aside, and restore a backup", "paas server --restore URL"),
			cluster.NewFix("or, if other servers are up, move it aside and join again", "paas join create --role server"))
}

// IsNew reports whether a server would create a cluster in the data directory dir.
func IsNew(dir string) bool {
	l := layout{dir}
	return missing(l.settings()) && missing(l.joinKey()) && missing(identity.NodePath(l.node())) && l.checkComplete() == nil
}
