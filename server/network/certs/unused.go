package certs

import (
	"context"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

const (
	// unusedRetention is how long an unused certificate is kept, so that a domain that is removed and added again does
	// not run into the CA's rate limits.
	unusedRetention = 24 * time.Hour
	// sweepInterval is the interval between searches for unused certificates.
	sweepInterval = time.Hour
)

// sweeper deletes the public certificates that no app needs, with their keys and order records.
type sweeper struct {
	*control.Plane
	since map[string]time.Time // by path in the certificate storage
}

func newSweeper(c *control.Plane) *sweeper { return &sweeper{c, map[string]time.Time{}} }

// Run deletes unused certificates until ctx is done.
func (s *sweeper) Run(ctx context.Context) error {
	again := time.NewTicker(sweepInterval)
	defer again.Stop()
	for {
		for _, place := range s.find(s.Store.State(), time.Now()) {
			if _, err := s.Store.Propose(ctx, command.DeleteFile{By: control.Platform(), Key: place}); err != nil && ctx.Err() == nil {
				s.Log.Warn("unused certificate not deleted", "key", place, "err", err)
			}
		}
		if !wait.For(ctx, again.C) {
			return nil
		}
	}
}

// find returns the storage paths that have been unused for unusedRetention.
func (s *sweeper) find(st *cluster.State, now time.Time) (drop []string) {
	needed := map[string]bool{string(wildcardOf(st)): st.DNSAccount() != nil}
	for _, rt := range st.Routes().Routes {
		needed[string(rt.Host)] = !rt.Internal && (rt.Certificate == "" || rt.Ends)
	}
	idle := map[string]time.Time{}
	for _, root := range []string{"certificates/", "orders/"} {
		for f := range st.Files(root) {
			place, host := storagePath(f.Key)
			if host == "" || needed[host] {
				continue
			}
			since, known := s.since[place]
			if !known {
				since = now
			}
			if _, seen := idle[place]; !seen && now.Sub(since) >= unusedRetention {
				drop = append(drop, place)
			}
			idle[place] = since
		}
	}
	s.since = idle
	slices.Sort(drop)
	return drop
}

// storagePath returns the path to delete for a file of the certificate storage, and the file's host. Both are "" if the
// file does not belong to a single host.
func storagePath(key string) (place, host string) {
	parts := strings.Split(key, "/")
	switch {
	case len(parts) == 4 && parts[0] == "certificates": // certificates/AUTHORITY/HOST/HOST.crt
		return strings.Join(parts[:3], "/"), parts[2]
	case len(parts) == 4 && parts[0] == "orders" && parts[2] == "hosts": // orders/AUTHORITY/hosts/HOST
		return key, parts[3]
	}
	return "", ""
}
