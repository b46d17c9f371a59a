package databases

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

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/data/archive"
	"paas/server/fleet"
	"paas/store/command"
)

// Backups makes, copies, tests and expires backups while this server leads.
type Backups struct {
	scripts
	peers      *control.Peering
	local      archive.Folder
	serverName string
	volumes    *fleet.VolumeReports
	copies     copyTracker
	spaces     func(cluster.NodeID) []cluster.Space
	turns      turns
	dial       mesh.DialFunc
	// state describes the scheduled backups of the state; nil without a bucket, and on followers.
	state atomic.Pointer[stateReport]

	mu        sync.Mutex
	keepers   map[cluster.ArchiveID]*archiveKeeper // guarded by mu, as is the rest
	buckets   map[string]*archive.Bucket
	bucketsOf *cluster.BackupSettings
	share     cacheShare
}

// BackupKeyPurpose is the purpose with which the backup key is encrypted.
const BackupKeyPurpose = "backups/key"

// Run maintains all archives until ctx ends.
func (a *Backups) Run(ctx context.Context) error {
	return control.ForEach(ctx, a.Plane, cluster.Diff.ArchivesChanged, func(st *cluster.State) (ids []cluster.ArchiveID) {
		for x := range st.Archives() {
			ids = append(ids, x.ID)
		}
		return ids
	}, func(ctx context.Context, id cluster.ArchiveID) {
		a.Repeat(ctx, time.Second, "", "failed to start backups", func(ctx context.Context) error {
			k, err := a.keeper(ctx, id)
			if err == nil {
				k.run(ctx)
			}
			return err
		})
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.keepers, id) // another leader may add pieces
	})
}

// keeper returns the keeper of an archive after its first listing.
func (a *Backups) keeper(ctx context.Context, id cluster.ArchiveID) (*archiveKeeper, error) {
	key, err := a.Key(ctx)
	if err != nil {
		return nil, err
	}
	replicator, err := archive.NewReplicator(archive.Config{ID: id, Key: key, Folder: a.local, Name: a.ownPlace(),
		Others: func() map[string]archive.Location { return a.others(id) }, CacheBytes: a.cacheBytes,
		DamagedPacks: strings.Fields(cmp.Or(a.Store.State().Archive(id), &cluster.Archive{}).DamagedPacks)})
	if err != nil {
		return nil, err
	}
	a.mu.Lock()
	_, term := a.CurrentTerm()
	k := a.keepers[id]
	if k == nil || k.term != term { // a request may have left it, and another leader may have added pieces since
		k = &archiveKeeper{scripts: a.scripts, id: id, term: term, replicator: replicator, failures: map[archive.Kind]error{},
			gap: make(chan struct{}, 1), turns: a.turns, spaces: a.spaces, listed: make(chan struct{}), saving: semaphore.NewWeighted(1)}
		a.keepers[id] = k
	}
	a.mu.Unlock()
	if k.replicator == replicator {
		_ = replicator.Refresh(ctx) // it keeps the failures, and lists again
		close(k.listed)
	} else if !wait.For(ctx, k.listed) {
		return nil, ctx.Err()
	}
	return k, nil
}

// Key returns the key of all backups, and generates it if necessary.
func (a *Backups) Key(ctx context.Context) (cluster.Redacted, error) {
	if a.Store.State().BackupSettings() == nil {
		key, err := archive.NewKey()
		if err != nil {
			return "", err
		}
		sealed, err := a.Sealer.Seal([]byte(key.Reveal()), BackupKeyPurpose)
		if err == nil {
			_, err = a.Store.Propose(ctx, command.SetBackupKey{By: control.Platform(), Key: sealed})
		}
		if err != nil {
			return "", err
		}
	}
	key, err := a.Sealer.Open(a.Store.State().BackupSettings().Key, BackupKeyPurpose)
	return cluster.Redacted(key), err
}

// others returns the other servers that are up, and the buckets.
func (a *Backups) others(of cluster.ArchiveID) map[string]archive.Location {
	st, places := a.Store.State(), map[string]archive.Location{}
	for name, id := range a.otherServers(st) {
		places[name] = archive.Peer(func(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
			return a.peers.Request(ctx, id, method, path, body)
		})
	}
	a.addBuckets(places, st, of)
	return places
}

// RestoreTestError explains why a restore test makes no off-site backups.
func RestoreTestError() error {
	return cluster.Conflict("bucket", "this cluster is a restore test, and writes to no bucket").
		WithHint("to use it in production, restore again without --test")
}

// readings returns the metrics of all archives.
func (a *Backups) readings() (all []metric.SampleSet) {
	if state := a.StateBackup(); state != nil {
		all = append(all, metric.SampleSet{})
		all[0].Add(metric.BackupFailed, metric.BoolValue(state.Failure != ""))
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, k := range a.keepers {
		if r := k.reading.Load(); r != nil {
			all = append(all, *r)
		}
	}
	return all
}

// stateReport is the result of the scheduled backup of the cluster state to one bucket.
type stateReport struct {
	bucket *cluster.Bucket
	result *api.StateBackup
}

// ReportStateBackup publishes the result of the scheduled backup of the cluster state. Both are nil if there is none.
func (a *Backups) ReportStateBackup(bucket *cluster.Bucket, result *api.StateBackup) {
	a.state.Store(&stateReport{bucket, result})
}

// StateBackup returns the last result for the current bucket, or nil.
func (a *Backups) StateBackup() *api.StateBackup {
	r, settings := a.state.Load(), a.Store.State().BackupSettings()
	if r == nil || r.bucket == nil || settings == nil || settings.Bucket == nil || *r.bucket != *settings.Bucket {
		return nil
	}
	return r.result
}
