package backups

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/data/archive"
	"paas/server/data/nodeio"
	"paas/server/data/offsite"
	"paas/server/fleet"
	"paas/store/command"
)

// Config configures a Manager.
type Config struct {
	Sessions nodeio.Sessions
	Peers    *control.Peering
	OneOffs  *fleet.OneOffs
	Reports  *fleet.VolumeReports
	// Spaces returns the file systems of a node.
	Spaces func(cluster.NodeID) []cluster.Space
	// Folder is the directory of this server's backups, and ServerName names that place for users.
	Folder     archive.Folder
	ServerName string
	// Dial connects to the bucket; nil means TCP.
	Dial mesh.DialFunc
}

// Manager makes, copies, tests and expires backups while this server leads.
type Manager struct {
	*control.Plane
	nodes      nodeio.Client
	oneOffs    *fleet.OneOffs
	peers      *control.Peering
	local      archive.Folder
	serverName string
	reports    *fleet.VolumeReports
	spaces     func(cluster.NodeID) []cluster.Space
	turns      turns
	dial       mesh.DialFunc
	// state describes the scheduled backups of the state; nil without a bucket, and on followers.
	state       atomic.Pointer[stateReport]
	stateWanted chan struct{} // capacity 1; see StateWanted

	mu        sync.Mutex
	keepers   map[cluster.ArchiveID]*archiveKeeper // guarded by mu, as is the rest
	buckets   map[string]*archive.Bucket
	bucketsOf *cluster.BackupSettings
	share     cacheShare
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager {
	return &Manager{
		Plane: p, nodes: nodeio.Client{Plane: p, Sessions: c.Sessions}, oneOffs: c.OneOffs,
		peers: c.Peers, local: c.Folder, serverName: c.ServerName, reports: c.Reports, dial: c.Dial,
		keepers: map[cluster.ArchiveID]*archiveKeeper{}, spaces: c.Spaces, turns: make(turns, scheduledAtOnce),
		stateWanted: make(chan struct{}, 1),
	}
}

// Part returns the loops, the route and the metrics of backups. Package volumes sets api.BackupService, because that also
// copies volumes.
func (m *Manager) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{
			{Name: "backups", Run: m.Run},
			{Name: "former buckets", Run: m.releaseBuckets},
			{Name: "resets of volumes", Run: m.watchResets},
			offsite.Loop(m.Plane),
		},
		Operations: []control.Operation{m.operation()},
		Routes:     []control.PeerRoute{control.ServerRoute(archive.Route, m.local.ServeHTTP)},
		Metrics:    func(st *cluster.State) []metric.SampleSet { return append(m.readings(), resetSamples(st)...) },
	}
}

// KeyPurpose is the purpose with which the backup key is encrypted.
const KeyPurpose = "backups/key"

// Run maintains all archives until ctx ends.
func (m *Manager) Run(ctx context.Context) error {
	return control.ForEach(ctx, m.Plane, cluster.Diff.ArchivesChanged, func(st *cluster.State) (ids []cluster.ArchiveID) {
		for x := range st.Archives() {
			ids = append(ids, x.ID)
		}
		return ids
	}, func(ctx context.Context, id cluster.ArchiveID) {
		m.Repeat(ctx, time.Second, "", "failed to start backups", func(ctx context.Context) error {
			k, err := m.keeper(ctx, id)
			if err == nil {
				k.run(ctx)
			}
			return err
		})
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.keepers, id) // another leader may add pieces
	})
}

// keeper returns the keeper of an archive when it knows the newest pieces; see archive.Replicator.Start.
func (m *Manager) keeper(ctx context.Context, id cluster.ArchiveID) (*archiveKeeper, error) {
	key, err := m.Key(ctx)
	if err != nil {
		return nil, err
	}
	replicator, err := archive.NewReplicator(archive.Config{ID: id, Key: key, Folder: m.local, Name: m.ownPlace(),
		Others: func() map[string]archive.Location { return m.others(id) }, CacheBytes: m.cacheBytes,
		DamagedPacks: strings.Fields(cmp.Or(m.Store.State().Archive(id), &cluster.Archive{}).DamagedPacks)})
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	_, term := m.CurrentTerm()
	k := m.keepers[id]
	if k == nil || k.term != term { // a request may have left it, and another leader may have added pieces since
		k = &archiveKeeper{Plane: m.Plane, nodes: m.nodes, oneOffs: m.oneOffs,
			id: id, term: term, replicator: replicator, failures: map[archive.Kind]error{},
			gap: make(chan struct{}, 1), saved: make(chan struct{}, 1),
			turns: m.turns, spaces: m.spaces, listed: make(chan struct{}), saving: semaphore.NewWeighted(1)}
		m.keepers[id] = k
	}
	m.mu.Unlock()
	if k.replicator == replicator {
		replicator.Start(ctx)
		close(k.listed)
	} else if !wait.For(ctx, k.listed) {
		return nil, ctx.Err()
	}
	return k, nil
}

// Key returns the key of all backups, and generates it if necessary.
func (m *Manager) Key(ctx context.Context) (cluster.Redacted, error) {
	if m.Store.State().BackupSettings() == nil {
		key, err := archive.NewKey()
		if err != nil {
			return "", err
		}
		sealed, err := m.Sealer.Seal([]byte(key.Reveal()), KeyPurpose)
		if err == nil {
			_, err = m.Store.Propose(ctx, command.SetBackupKey{By: control.Platform(), Key: sealed})
		}
		if err != nil {
			return "", err
		}
	}
	key, err := m.Sealer.Open(m.Store.State().BackupSettings().Key, KeyPurpose)
	return cluster.Redacted(key), err
}

// others returns the other servers that are up, and the buckets.
func (m *Manager) others(of cluster.ArchiveID) map[string]archive.Location {
	st, places := m.Store.State(), map[string]archive.Location{}
	for name, id := range m.otherServers(st) {
		places[name] = archive.Peer(func(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
			return m.peers.Request(ctx, id, method, path, body)
		})
	}
	m.addBuckets(places, st, of)
	return places
}

// readings returns the metrics of all archives.
func (m *Manager) readings() (all []metric.SampleSet) {
	if state := m.StateBackup(); state != nil {
		all = append(all, metric.SampleSet{})
		all[0].Add(metric.BackupFailed, metric.BoolValue(state.Failure != ""))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, k := range m.keepers {
		if r := k.reading.Load(); r != nil {
			all = append(all, *r)
		}
	}
	return all
}
