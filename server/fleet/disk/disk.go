package disk

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// Engine is the Docker Engine of this server.
type Engine interface {
	EngineUsage(ctx context.Context) (builder.EngineUsage, error)
	FreeEngine(ctx context.Context, spare []cluster.Image, cacheAge time.Duration) error
}

var _ Engine = (*builder.Builder)(nil)

// Config configures a Manager.
type Config struct {
	// Dir is the server's data directory.
	Dir   string
	Peers *control.Peering
	Nodes Nodes
	// Engine is nil if the server's images are not in Docker.
	Engine Engine
	// Spaces returns the file systems that a node has reported.
	Spaces func(cluster.NodeID) []cluster.Space
	// LogLengths returns the total length of the stored log lines of each app. "" has those of paas.
	LogLengths func(context.Context) (map[cluster.AppName]int64, error)
	// TrimFiles deletes the files in Dir that nothing needs.
	TrimFiles func(context.Context) error
}

// Manager implements api.DiskService.
type Manager struct {
	*control.Plane
	config  Config
	engine  sync.Mutex // older engines refuse to measure or prune twice at a time
	history history
	// measured is the latest usage of the engine, which was complete at measuredAt. engine guards both.
	measured   builder.EngineUsage
	measuredAt time.Time
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager { return &Manager{Plane: p, config: c} }

// Part returns the API service, the metrics, and the routes by which the leader reaches the disks of other servers.
func (m *Manager) Part() control.Part {
	return control.Part{
		Routes:  []control.PeerRoute{control.ServerRoute("GET /disk", m.serve), control.ServerRoute("POST /disk", m.serve)},
		API:     func(s *api.Services) { s.Disks = m },
		Leading: []control.Loop{{Name: "disk usage", Run: m.measureNodes}},
		Metrics: m.history.samples,
	}
}

const (
	// A disk that is low on space but has roomyBytes free keeps the build cache of the last recentCache.
	roomyBytes  = 10 << 30
	recentCache = 24 * time.Hour
)

// Trim frees space because a disk of this server is filling up.
func (m *Manager) Trim(ctx context.Context) error {
	if slices.ContainsFunc(m.config.Spaces(m.Self), func(s cluster.Space) bool {
		return s.Level == cluster.SpaceFull || s.Level == cluster.SpaceTight && s.FreeBytes < roomyBytes
	}) {
		return m.free(ctx, 0)
	}
	return m.free(ctx, recentCache)
}

func (m *Manager) free(ctx context.Context, cacheAge time.Duration) (err error) {
	select {
	case <-m.CaughtUp(): // an older state does not name all files that are needed
	case <-ctx.Done():
		return ctx.Err()
	}
	if m.config.Engine != nil {
		m.engine.Lock()
		err = m.config.Engine.FreeEngine(ctx, spareImages(m.Store.State()), cacheAge)
		m.engine.Unlock()
	}
	return errors.Join(err, m.config.TrimFiles(ctx))
}

// spareImages returns the images that only a rollback would need.
func spareImages(st *cluster.State) []cluster.Image {
	used := map[cluster.Image]bool{}
	for app := range st.Apps() {
		versions := map[cluster.ReleaseVersion]bool{app.Current: true}
		if d := st.ActiveDeployment(app.Name); d != nil {
			versions[d.Release] = true
		}
		for a := range st.AllocationsOf(app.Name) {
			versions[a.Release] = versions[a.Release] || a.Live()
		}
		for r := range st.Releases(app.Name) {
			for _, image := range r.Images() {
				image = cluster.Image{Repository: image.Repository, Digest: image.Digest}
				used[image] = used[image] || versions[r.Version]
			}
		}
	}
	maps.DeleteFunc(used, func(_ cluster.Image, is bool) bool { return is })
	return slices.Collect(maps.Keys(used))
}

func (m *Manager) DiskUsage(ctx context.Context, node string) (*api.DiskUsage, error) {
	return m.request(ctx, http.MethodGet, node)
}

func (m *Manager) FreeDisk(ctx context.Context, node string, in api.FreeDisk) (*api.DiskUsage, error) {
	if n, err := m.Store.State().FindNode(node); err == nil && n.Server && in.KeepReleases != nil { // else request refuses
		if _, err := m.Store.Propose(ctx, command.PruneReleases{By: m.By(ctx), Keep: *in.KeepReleases}); err != nil {
			return nil, err
		}
	}
	usage, err := m.request(ctx, http.MethodPost, node)
	if err == nil {
		m.Audit(ctx, "disk.freed", "", "", "the build cache and spare images of node %s were deleted", usage.Node)
	}
	return usage, err
}

// request measures the disk of a node. With the method POST, it frees space first.
func (m *Manager) request(ctx context.Context, method, node string) (*api.DiskUsage, error) {
	n, err := m.Store.State().FindNode(node)
	if err != nil {
		return nil, err
	}
	usage := &api.DiskUsage{}
	switch {
	case n.ID == m.Self:
		usage, err = m.local(ctx, method)
	case !n.Server && method == http.MethodPost:
		return nil, cluster.Conflict("disk", "nothing was deleted").
			Because("%s is an agent, which deletes its build cache and unused images automatically", n.Name).
			WithHint("see what uses its disk by running this on the node: docker system df")
	case !n.Server:
		usage = m.measureAgent(ctx, n)
	case !n.Supports(cluster.LevelDiskRoutes):
		return nil, cluster.Conflict("upgrade", "server %s runs version %s, which does not support this", n.Name, n.Version).
			WithHint("upgrade " + n.Name + ", then try again")
	default:
		var resp *http.Response
		if resp, err = m.config.Peers.Request(ctx, n.ID, method, "/disk", nil); err == nil {
			err = errors.Join(json.NewDecoder(resp.Body).Decode(usage), resp.Body.Close())
		}
	}
	if err != nil {
		return nil, cluster.Conflict("disk", "the request failed on node %s", n.Name).Because("%s", control.FailureText(err)).
			WithFix("check the node and its Docker Engine", "paas nodes info %s", n.Name)
	}
	m.addOffered(ctx, n.ID, usage)
	usage.Node = n.Name
	if usage.Space == nil {
		usage.Space = m.config.Spaces(n.ID)
	}
	m.history.add(m.Store.State(), n.ID, usage)
	return usage, nil
}

func (m *Manager) local(ctx context.Context, method string) (*api.DiskUsage, error) {
	if method != http.MethodPost {
		return m.measure(ctx), nil
	}
	before := freeBytes(m.spaces())
	if err := m.free(ctx, 0); err != nil {
		return nil, err
	}
	usage := m.measure(ctx)
	usage.FreedBytes = max(0, freeBytes(usage.Space)-before)
	return usage, nil
}

func (m *Manager) serve(w http.ResponseWriter, r *http.Request) {
	usage, err := m.local(r.Context(), r.Method)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	_ = json.NewEncoder(w).Encode(usage) // the caller notices a truncated response
}
