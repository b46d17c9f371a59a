package recovery

import (
	"context"
	"crypto/tls"
	"io"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/identity"
	"paas/server/auth"
	"paas/server/data/backupfile"
)

// OpenFile is backupfile.Open with a state that is marked as restored.
func OpenFile(passphrase cluster.Redacted, r io.Reader) (*backupfile.Reader, error) {
	b, err := backupfile.Open(passphrase, r)
	if err != nil {
		return nil, err
	}
	return backupfile.NewReader(b.Head, asRestored(b.State, time.Now().UTC()), b.Rest)
}

// asRestored marks a state as restored at now.
func asRestored(st *cluster.State, now time.Time) *cluster.State {
	d := st.Draft(st.Index())
	_, id, hash := identity.NewToken() // its secret is discarded
	d.PutToken(cluster.Token{ID: id, Hash: hash, Name: auth.RestoreLogin, Scope: cluster.ScopeAdmin, Once: true, CreatedAt: now,
		CreatedBy: "paas", ExpiresAt: now.Add(auth.OneTimeLifetime)})
	if found := st.BackupSettings(); found != nil {
		settings := *found
		settings.RestoredAt = now.Truncate(time.Millisecond)
		d.PutBackupSettings(&settings)
	}
	return d.State()
}

// withBucket gives a state the bucket that it was read from. That may have a new address or access key.
func withBucket(st *cluster.State, bucket *cluster.Bucket, secret cluster.Secret) *cluster.State {
	d, settings := st.Draft(st.Index()), *st.BackupSettings()
	settings.Bucket, settings.BucketSecret = bucket, secret
	settings.Former = slices.DeleteFunc(slices.Clone(settings.Former), func(f cluster.FormerBucket) bool { return f.Bucket.URL == bucket.URL })
	d.PutBackupSettings(&settings)
	return d.State()
}

// withAdvice records an event for each volume that has no backup.
func withAdvice(st *cluster.State, volumes []RestoredVolume, now time.Time) *cluster.State {
	d := st.Draft(st.Index() + 1) // the state's own index may have events
	for _, v := range volumes {
		if v.Until.IsZero() {
			d.Event(now, cluster.Event{Actor: "paas", Action: "restore.skipped", App: v.App, Target: string(v.Name),
				Text: "volume " + string(v.Name) + " has no backup: " + v.Advice})
		}
	}
	return d.State()
}

// withNodesDown keeps new replicas and volumes away from the former nodes until they connect.
func withNodesDown(st *cluster.State, now time.Time) *cluster.State {
	d := st.Draft(st.Index())
	for found := range st.Nodes() {
		n := *found
		n.State, n.StateAt = cluster.NodeDown, now
		d.PutNode(n)
	}
	return d.State()
}

// probeTime bounds the attempt to reach a server of the cluster that is restored.
const probeTime = 3 * time.Second

// noServerResponds refuses a restore while a server of the cluster runs: agents would take orders from both.
func noServerResponds(ctx context.Context, st *cluster.State) error {
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	var probes errgroup.Group
	for n := range st.Nodes() {
		if !n.Server || n.Address == "" {
			continue
		}
		probes.Go(func() error {
			dialer := tls.Dialer{Config: identity.PinnedConfig(st.Settings().CACertificate)}
			if conn, err := dialer.DialContext(ctx, "tcp", n.Address); err == nil {
				_ = conn.Close() // the handshake was the test
				return cluster.Conflict("backup", "nothing was restored").
					Because("server %s of this cluster is still running at %s", n.Name, n.Address).
					WithFixes(cluster.NewFix("if the cluster has lost quorum, run on that server", "paas cluster recover"),
						cluster.Fix{Text: "otherwise stop it first; to test a restore, use a host that cannot reach the cluster"})
			}
			return nil
		})
	}
	return probes.Wait()
}
