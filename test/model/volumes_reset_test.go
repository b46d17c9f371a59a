//go:build slow

package model

import (
	"slices"
	"testing"
	"time"

	"paas/cluster"
	"paas/server/servertest"
)

func (m *model) announcesLostWrites(v *cluster.Volume) bool {
	return slices.ContainsFunc(slices.Collect(m.state().Alerts()), func(a *cluster.Alert) bool {
		return a.Firing() && a.Rule == "writes-lost" && a.Labels["app"] == string(v.App) && a.Labels["volume"] == string(v.Name)
	})
}

func TestLostWritesAreAnnouncedAfterARecovery(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := migrated{model: newModel(t, threeServers)}
		m.must(m.recoverFromBucket("", 0))
		servertest.PassTime(time.Minute)
		for v := range m.recoverableData() {
			if !m.announcesLostWrites(v) {
				t.Errorf("no alert fires for volume %s of %s", v.Name, v.App)
			}
		}
	})
}

func TestLostWritesAreAnnouncedAfterADiskSnapshotButNotAfterAnOutage(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		m := migrated{model: newModel(t, threeServers)}
		v, err := m.mounted("shop-store")
		m.must(err)
		snapshot, disk := time.Now(), m.diskOf(v)
		servertest.PassTime(3 * time.Minute)
		m.must(m.backUp(v))
		for _, from := range []time.Time{time.Now().Add(-time.Minute), snapshot} {
			servertest.PassTime(3 * time.Minute)
			disk.With(func() {
				disk.Held[m.state().RefOf(v).Find(disk.Held)].Unseen = cluster.UnseenPeriod{From: from.Unix(), To: time.Now().Unix()}
			})
			servertest.PassTime(2 * time.Minute)
			if m.announcesLostWrites(v) != from.Equal(snapshot) {
				t.Errorf("for a disk that was last seen %s ago, the alert fires: %t", time.Since(from), m.announcesLostWrites(v))
			}
		}
		events := slices.DeleteFunc(slices.Collect(m.state().EventsSince(0)), func(e *cluster.Event) bool { return e.Action != "volume.reset" })
		if len(events) != 1 {
			t.Errorf("the reset has %d events", len(events))
		}
	})
}
