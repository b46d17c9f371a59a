//go:build slow

package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/data/extract"
	"paas/server/data/recovery"
	"paas/server/servertest"
)

// replaceBucket moves the backups to another bucket, at times while the servers cache none. It empties the old bucket when the
// cluster has released it, and extracts the volumes from the new one.
func (m *model) replaceBucket(_ cluster.AppName, n int) error {
	if err := m.prepare(func() error {
		m.asked = append(m.asked, "setting backup-cache")
		return m.leader().Set("backup-cache=" + servertest.Pick([]string{"0", "1G"}, n))
	}); err != nil {
		return err
	}
	if err := m.fillBucket(); err != nil {
		return err
	}
	old := m.s3
	m.s3 = nil
	if err := m.fillBucket(); err != nil {
		return err
	}
	servertest.PassTime(servertest.BucketDelay)
	if len(m.state().BackupSettings().Former) == 0 {
		old.Lock()
		clear(old.Objects)
		old.Unlock()
	} else if !slices.ContainsFunc(slices.Collect(m.state().Archives()), func(x *cluster.Archive) bool { return x.Inherited != nil }) {
		return fmt.Errorf("the old bucket is still needed after %v", 2*servertest.BucketDelay) // only inherited archives are never copied
	}
	return m.extractVolumes()
}

// extractVolumes requires that the bucket alone gives the files of each volume.
func (m *model) extractVolumes() error {
	q := m.leader().ExtractRequest(m.bucket)
	for v, want := range m.recoverableData() {
		if m.state().LookupApp(v.App).Service != nil {
			continue
		}
		var got strings.Builder
		q.App, q.Volume = v.App, v.Name
		b, err := extract.Find(m.ctx(), q)
		if err == nil {
			err = b.Read(m.ctx(), &got)
		}
		if err != nil || got.String() != want {
			return fmt.Errorf("volume %s of %s is extracted as %q instead of %q: %v", v.Name, v.App, titleOf(got.String()), titleOf(want), err)
		}
	}
	return nil
}

func TestAGapInTheBucketsLogIsReported(t *testing.T) {
	inWorld(t, modelCluster{servers: 1, memoryBytes: roomyNode}, func(world *model) {
		m := migrated{model: world}
		m.must(servertest.ErrorOf(m.populate("site/web")), m.fillBucket())
		v, err := m.mounted("site-db")
		m.must(err)
		for range 3 {
			m.write(v)
			servertest.PassTime(servertest.BucketDelay)
		}
		logs := slices.DeleteFunc(slices.Sorted(maps.Keys(m.bucketObjects())), func(key string) bool {
			return !strings.Contains(key, string(m.state().ArchiveOf(v.App, v.Name).ID)) || !strings.Contains(key, "_log_")
		})
		m.s3.Lock()
		delete(m.s3.Objects, logs[len(logs)-2])
		m.s3.Unlock()
		if b, err := recovery.VerifyBucket(m.ctx(), m.bucket); err != nil || !strings.Contains(strings.Join(b.Warnings, ""), "site-db has a gap") {
			t.Errorf("verified %+v: %v", b, err)
		}
	})
}
