package databases

import (
	"context"
	"fmt"
	"io"
	"strings"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/server/data/nodeio"
	"paas/services"
)

// SizeOf asks a running database for the size of its data, in bytes.
func (s *Manager) SizeOf(ctx context.Context, name cluster.AppName) (size int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, measureEvery)
	defer cancel()
	out := logline.Tail{MaxBytes: nodeio.MaxTailBytes}
	if _, err = s.nodes.InPrimary(ctx, name, nodeio.Script{Name: services.Measure, Out: &out}); err == nil {
		_, rest, _ := strings.Cut(out.String(), "size_bytes ")
		_, err = fmt.Sscan(rest, &size)
	}
	return size, err
}

// ReplaceLogins makes logins the only ones of a database, and returns when they work.
func (s *Manager) ReplaceLogins(ctx context.Context, name cluster.AppName, logins []cluster.Login) error {
	return s.setLogins(ctx, name, logins, nil)
}

// WatchLocks runs services.WatchLocks in a database until the reader ends.
func (s *Manager) WatchLocks(ctx context.Context, name cluster.AppName, until io.Reader, out io.Writer) error {
	_, err := s.nodes.InPrimary(ctx, name, nodeio.Script{Name: services.WatchLocks, In: until, Out: out})
	return err
}

// TableRows runs services.TableRows in a database.
func (s *Manager) TableRows(ctx context.Context, name cluster.AppName, out io.Writer) error {
	_, err := s.nodes.InPrimary(ctx, name, nodeio.Script{Name: services.TableRows, Out: out})
	return err
}
