package server

import (
	"fmt"
	"os"
	"path/filepath"

	"paas/server/control"
	"paas/server/git"
)

// layout names what lies in a data directory:
//
//	cluster.cbor  the cluster's settings as they were at bootstrap (CA keys sealed)
//	seal.key      the key that seals secrets
//	node/         this host's key and certificate
//	roster.json   the cluster's hosts and where they were last
//	joined        says that this server joined a cluster: its state comes from the others
//	join.key      the key that this host asks to be let in with; there until it is
//	recovered     says that this server was made the only one, and has yet to remove the others
//	raft/         log and snapshots
//	registry/     images; the builder's own
//	build-cache.json  the times of builds, by which the builder prunes its cache
//	git/          one bare repository per app
//	hooks/        what git runs before it accepts a push
//	builds/       logs of builds and release commands
//	build-sources/  sources of running builds, for the next leader
//	backups/      encrypted backups of services and volumes; the other servers have copies
//	tmp/          source trees of running builds, and commits of Git sources; emptied at start
//	telemetry/    measurements of the cluster; the other servers have copies
//	upgrade/      the archives of a rolling upgrade, and the backup from before it
//	hook.sock     where the hooks meet the server
type layout struct{ dir string }

func (l layout) settings() string  { return filepath.Join(l.dir, "cluster.cbor") }
func (l layout) sealKey() string   { return filepath.Join(l.dir, "seal.key") }
func (l layout) node() string      { return filepath.Join(l.dir, "node") }
func (l layout) roster() string    { return filepath.Join(l.dir, "roster.json") }
func (l layout) joined() string    { return filepath.Join(l.dir, "joined") }
func (l layout) joinKey() string   { return filepath.Join(l.dir, "join.key") }
func (l layout) raft() string      { return filepath.Join(l.dir, "raft") }
func (l layout) git() string       { return filepath.Join(l.dir, "git") }
func (l layout) hooks() string     { return filepath.Join(l.dir, "hooks") }
func (l layout) builds() string    { return filepath.Join(l.dir, "builds") }
func (l layout) sources() string   { return filepath.Join(l.dir, "build-sources") }
func (l layout) backups() string   { return filepath.Join(l.dir, "backups") }
func (l layout) tmp() string       { return filepath.Join(l.dir, "tmp") }
func (l layout) socket() string    { return filepath.Join(l.dir, "hook.sock") }
func (l layout) telemetry() string { return filepath.Join(l.dir, "telemetry") }
func (l layout) upgrade() string   { return filepath.Join(l.dir, "upgrade") }
func (l layout) recovered() string { return filepath.Join(l.dir, "recovered") }

// make creates the directories, for the owner only.
func (l layout) make() error {
	for _, dir := range []string{l.dir, l.node(), l.raft(), l.git(), l.hooks(), l.builds(), l.sources(), l.tmp()} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("create data directory: %w", err)
		}
	}
	// An operator may have made the directory itself, readable by others.
	if err := os.Chmod(l.dir, 0o700); err != nil {
		return fmt.Errorf("protect data directory: %w", err)
	}
	return nil
}

// clean removes what belonged to builds and pushes of a process that is gone. No
// other process may use the directory any more.
func (l layout) clean() error {
	left, err := filepath.Glob(filepath.Join(l.tmp(), "*"))
	if err != nil {
		return err
	}
	for _, dir := range left {
		if err := control.RemoveTree(dir); err != nil {
			return fmt.Errorf("empty %s: %w", l.tmp(), err)
		}
	}
	repos, err := filepath.Glob(filepath.Join(l.git(), "*.git"))
	if err != nil {
		return err
	}
	for _, repo := range repos {
		if err := git.Tidy(repo); err != nil {
			return err
		}
	}
	return nil
}
