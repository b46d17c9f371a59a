package certs

import (
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/routeset"
	"paas/identity"
	"paas/server/control"
	"paas/store/command"
)

const (
	maxFileBytes = 256 << 10
	maxLockTTL   = 10 * time.Minute
)

// nodeCalls serves what the agents' routers ask: the replicated certificate
// storage and the edge CA. It implements mesh.ServerCalls. Values are sealed
// before they enter the store.
type nodeCalls struct {
	*control.Plane
	edge   *identity.Authority
	routes func(*cluster.State) *routeset.Set
}

// LoadFile implements mesh.ServerCalls.
func (n *nodeCalls) LoadFile(ctx context.Context, key string) ([]byte, time.Time, error) {
	st, err := n.Store.Read(ctx)
	if err != nil {
		return nil, time.Time{}, err
	}
	if id, ok := strings.CutPrefix(key, "uploaded/"); ok {
		return n.uploaded(st, cluster.CertificateID(id))
	}
	f, ok := st.File(key)
	if !ok {
		return nil, time.Time{}, fs.ErrNotExist
	}
	value, err := n.Sealer.Open(f.Value, filePurpose(key))
	return value, f.ModifiedAt, err
}

// filePurpose binds a sealed file of the certificate storage to its key.
func filePurpose(key string) string { return "file/" + key }

// StoreFile implements mesh.ServerCalls.
func (n *nodeCalls) StoreFile(ctx context.Context, key string, value []byte) error {
	if key == "" || len(value) > maxFileBytes {
		return cluster.Invalid("file", "the file cannot be stored").Because("it requires a key and must be at most %d bytes", maxFileBytes)
	}
	sealed, err := n.Sealer.Seal(value, filePurpose(key))
	if err != nil {
		return err
	}
	_, err = n.Store.Propose(ctx, command.PutFile{By: control.Platform(), Key: key, Value: sealed})
	return err
}

// DeleteFile implements mesh.ServerCalls.
func (n *nodeCalls) DeleteFile(ctx context.Context, key string) error {
	if key == "" {
		return cluster.Invalid("file", "no file key was given")
	}
	_, err := n.Store.Propose(ctx, command.DeleteFile{By: control.Platform(), Key: key})
	return err
}

// ListFiles implements mesh.ServerCalls.
func (n *nodeCalls) ListFiles(ctx context.Context, prefix string) ([]string, error) {
	st, err := n.Store.Read(ctx)
	if err != nil {
		return nil, err
	}
	keys := []string{}
	for f := range st.Files(prefix) {
		keys = append(keys, f.Key)
	}
	return keys, nil
}

// Lock implements mesh.ServerCalls.
func (n *nodeCalls) Lock(ctx context.Context, name, holder string, ttl time.Duration) error {
	if name == "" || holder == "" || ttl < 0 || ttl > maxLockTTL {
		return cluster.Invalid("lock", "the lease cannot be granted").Because("it requires a name, a holder and a duration of at most %s", maxLockTTL)
	}
	if held, found := n.Store.State().Lock(name); found && time.Until(held.ExpiresAt) > 2*maxLockTTL { // the clock was ahead
		if _, err := n.Store.Propose(ctx, command.ReleaseLock{By: control.Platform(), Name: name, Holder: held.Holder}); err != nil {
			return err
		}
	}
	var cmd command.Command = command.AcquireLock{By: control.Platform(), Name: name, Holder: holder, TTL: ttl}
	if ttl == 0 {
		cmd = command.ReleaseLock{By: control.Platform(), Name: name, Holder: holder}
	}
	_, err := n.Store.Propose(ctx, cmd)
	return err
}

// SignEdge implements mesh.ServerCalls: only for hosts in the route table, public ones
// included, which are served so until an authority has signed theirs, and for the
// domain's wildcard, which routers answer with for names that no app has.
func (n *nodeCalls) SignEdge(ctx context.Context, csr []byte) ([]byte, error) {
	st, err := n.Store.Read(ctx)
	if err != nil {
		return nil, err
	}
	table := n.routes(st)
	chain, err := n.edge.SignHosts(csr, func(host string) bool {
		return table.Domain != "" && host == "*."+string(table.Domain) || isRouted(st, table, cluster.Hostname(host))
	}, time.Now())
	if err != nil {
		return nil, fmt.Errorf("sign host: %w", err)
	}
	return chain, nil
}

// isRouted reports whether table has a route for host. Only the apps that st may give that name are searched.
func isRouted(st *cluster.State, table *routeset.Set, host cluster.Hostname) bool {
	label, _, _ := strings.Cut(string(host), ".")
	apps := []cluster.AppName{"", cluster.AppName(label)}
	if d := st.AnyDomainOn(host); d != nil {
		apps = append(apps, d.App)
	}
	return slices.ContainsFunc(apps, func(app cluster.AppName) bool {
		r := table.Of(app)
		return r != nil && slices.ContainsFunc(r.Routes, func(rt cluster.Route) bool { return rt.Host == host })
	})
}
