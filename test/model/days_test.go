//go:build slow

package model

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/server/servertest"
)

const (
	modelDay = 24 * time.Hour
	// maxModelDays keeps a sequence within the lifetime of its users' tokens.
	maxModelDays = 27
)

// passDays lets 2 or 8 days pass. A whole day of heartbeats would take minutes of CPU time, so the servers are stopped for most
// of it. They run twice, each time for long enough to make, verify and expire backups.
func (m *model) passDays(_ cluster.AppName, n int) error {
	days := servertest.Pick([]int{1, 1, 4}, n)
	if time.Since(m.state().Settings().CreatedAt) > time.Duration(maxModelDays-2*days)*modelDay {
		return cluster.Conflict("token", "the tokens would expire")
	}
	m.title, m.frozen = fmt.Sprintf(" (%d)", 2*days), true
	for range 2 {
		start := m.stopServers()
		servertest.PassTime(time.Duration(days) * modelDay)
		start()
		servertest.PassTime(time.Minute)
	}
	var errs []error
	for v := range m.recoverableData() {
		if x := m.state().ArchiveOf(v.App, v.Name); x != nil && x.Scheduled {
			errs = append(errs, m.checkDailyBackup(x))
		}
	}
	return errors.Join(errs...)
}

// checkDailyBackup requires that a scheduled archive has a new backup, which can be restored.
func (m *model) checkDailyBackup(x *cluster.Archive) error {
	all, err := m.client().Archives(m.ctx(), x.App)
	if err != nil || !slices.ContainsFunc(all, func(a api.ArchiveInfo) bool {
		return a.ID == x.ID && slices.ContainsFunc(a.Full, time.Now().Add(-time.Hour).Before)
	}) {
		return fmt.Errorf("volume %s of %s has no backup of today: %+v, %v", x.Volume, x.App, all, err)
	}
	if x.Rehearsal == nil || x.Rehearsal.Failed {
		return fmt.Errorf("volume %s of %s has the restore test %+v", x.Volume, x.App, x.Rehearsal)
	}
	if _, err := m.client().BackUp(m.ctx(), x.App, x.Volume, api.BackUp{Action: api.BackUpVerify}, nil); err != nil {
		return fmt.Errorf("verify volume %s of %s: %v", x.Volume, x.App, err)
	}
	return nil
}

// checkRetention requires that an archive has lost only the backups that docs/reference/limits.md lets go. left are those it has now.
func (m *model) checkRetention(was api.ArchiveInfo, left []time.Time) error {
	if !was.EndedAt.IsZero() && time.Since(was.EndedAt) >= cluster.BackupsKept && m.state().Archive(was.ID) == nil {
		return nil
	}
	for _, at := range was.Full {
		sameDay := func(other time.Time) bool { return other.Truncate(modelDay).Equal(at.Truncate(modelDay)) }
		expired := time.Since(at) >= m.shortestRetention && slices.ContainsFunc(left, at.Before)
		thinned := time.Since(at) >= modelDay && slices.ContainsFunc(left, sameDay) && !m.restorePoints[backupKey(was.ID, at)]
		if !slices.ContainsFunc(left, at.Equal) && !expired && !thinned {
			return fmt.Errorf("the backup of volume %s of %s from %s is gone; it has %v", was.Volume, was.App, at, left)
		}
	}
	return nil
}

// checkBackupsKept compares the backups in the present views with those in earlier ones.
func (m *model) checkBackupsKept(before map[string]*appView) (err error) {
	m.shortestRetention = min(m.shortestRetention, setting.BackupRetention(m.state().Settings()))
	left := map[cluster.ArchiveID][]time.Time{}
	for _, view := range m.views {
		for _, x := range view.archives {
			left[x.ID] = x.Full
		}
	}
	for _, view := range before {
		for _, x := range view.archives {
			err = errors.Join(err, m.checkRetention(x, left[x.ID]))
		}
	}
	return err
}

func backupKey(id cluster.ArchiveID, at time.Time) string { return fmt.Sprint(id, " ", at.UnixMilli()) }

// BackUp makes a manual backup, which thinning must keep.
func (m *model) backUp(v *cluster.Volume) error {
	c := m.leader().Client
	if _, err := c.BackUp(m.ctx(), v.App, v.Name, api.BackUp{Action: api.BackUpNow}, nil); err != nil {
		return err
	}
	all, err := c.Archives(m.ctx(), v.App)
	for _, x := range all {
		if x.Volume == v.Name && x.EndedAt.IsZero() && len(x.Full) > 0 {
			m.restorePoints[backupKey(x.ID, x.Full[len(x.Full)-1])] = true
		}
	}
	return err
}

func TestABackupDoesNotFailItsTestWhileNoNodeIsConnected(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := startModel(t, modelCluster{servers: 1}).leader()
		h.Must(servertest.ErrorOf(h.Client.CreateService(t.Context(), api.CreateService{Kind: "valkey", Name: "db", Plan: "tiny"}, nil)))
		servertest.PassTime(servertest.BucketDelay)
		h.StopAgent()
		servertest.PassTime(100 * time.Millisecond)
		volume := h.Server.Store.State().LookupApp("db").Service.Volume()
		_, err := h.Client.BackUp(t.Context(), "db", volume, api.BackUp{Action: api.BackUpVerify}, nil)
		if x := h.Server.Store.State().ArchiveOf("db", volume); !strings.Contains(fmt.Sprint(err), "not connected") || x.Rehearsal != nil {
			t.Errorf("the test returns %v, and records %+v", err, x.Rehearsal)
		}
	})
}
