//go:build slow

package model

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/internal/testutil/fakes3"
	"paas/server"
	"paas/server/data/recovery"
	"paas/server/servertest"
)

// addBucket gives the cluster its bucket, unless it has one.
func (m *model) addBucket(cluster.AppName, int) error {
	if m.s3 == nil {
		m.s3 = &fakes3.Server{}
		m.bucket = m.leader().UseBucketInMemory(m.s3)
	}
	return nil
}

// isLost reports whether a volume was on a node that a recovery has left behind.
func (m *model) isLost(v *cluster.Volume) bool {
	return v.Node != "" && servertest.ErrorOf(m.state().Node(v.Node)) != nil
}

// isRecoverable reports whether a recovery must bring a volume back. It omits the data of destroyed and temporary apps,
// and what a restore of a database has replaced.
func (m *model) isRecoverable(v *cluster.Volume) bool {
	app := m.state().LookupApp(v.App)
	return app != nil && !m.state().Temporary(app) && v.Written && !v.Destroyed && !m.isLost(v) && (app.Service == nil || v.Attached())
}

// fillBucket backs up the volumes whose last write no backup or log has. Data that the cluster itself has put into a volume,
// as in a restore, must reach the bucket without help.
func (m *model) fillBucket() error {
	if err := m.prepare(func() error { return m.addBucket("", 0) }); err != nil {
		return err
	}
	for v := range m.state().Volumes() {
		if !m.isRecoverable(v) {
			continue
		}
		var written int64
		m.programs.With(func() {
			for _, line := range m.programs.Log[v.ID] {
				_, _ = fmt.Sscan(line, &written) // each begins with its time
			}
		})
		archives, err := m.client().Archives(m.ctx(), v.App)
		if err == nil && !slices.ContainsFunc(archives, func(x api.ArchiveInfo) bool {
			return x.Volume == v.Name && x.EndedAt.IsZero() && (written == 0 && (x.Scheduled || len(archives) > 1 && v.Attached()) ||
				x.Scheduled && x.Service != nil && m.hasLog(v.App) ||
				slices.ContainsFunc(x.Full, time.UnixMilli(written).Add(logLead).Before))
		}) {
			err = m.backUp(v)
		}
		if err != nil {
			return fmt.Errorf("back up volume %s of %s: %v", v.Name, v.App, err)
		}
	}
	servertest.PassTime(servertest.BucketDelay)
	m.checkpoint()
	return nil
}

// recoverableData returns the content of each volume that a recovery must bring back.
func (m *model) recoverableData() map[*cluster.Volume]string {
	all := map[*cluster.Volume]string{}
	for v := range m.state().Volumes() {
		if m.isRecoverable(v) {
			all[v] = m.diskOf(v).Read(v.ID)
		}
	}
	return all
}

// restoreOnNewHost starts a server from the bucket, on a host like the given one but with an empty disk and no flags.
func (m *model) restoreOnNewHost(like *servertest.Host, from recovery.BucketSource) (*servertest.Host, error) {
	h := servertest.MakeHost(m.t, like.Images.Real)
	h.Catalogs, h.Registry, h.RaftTimeout, h.Token = like.Catalogs, like.Registry, like.RaftTimeout, like.Token
	h.Agent.Programs, h.Agent.MemoryBytes, h.Agent.Disk.Dump = m.programs, like.Agent.MemoryBytes, "empty"
	b, err := server.RestoreBucket(m.ctx(), h.Dir, from)
	st := like.Server.Store.State()
	warnings := len(st.BackupSettings().Former)
	if setting.Floating(st) != "" && !from.Test {
		warnings++ // it takes that address over
	}
	if err != nil || len(b.Warnings) != warnings || b.LostRepositories != nil {
		return nil, fmt.Errorf("the restore returns %+v, %v", b, err)
	}
	h.Start()
	return h, nil
}

// awaitData waits until each volume has its content under its old name, and can be backed up again.
func (m *model) awaitData(want map[*cluster.Volume]string) (err error) {
	for range 120 {
		servertest.PassTime(time.Second)
		err = nil
		for was, content := range want {
			v, missing := m.state().Volume(was.App, was.Name)
			if missing != nil || m.isLost(v) || m.state().ArchiveOf(v.App, v.Name) == nil {
				err = errors.Join(err, fmt.Errorf("volume %s of %s is not restored", was.Name, was.App))
			} else if got := m.diskOf(v).Read(v.ID); got != content {
				return fmt.Errorf("volume %s of %s has %q instead of %q", v.Name, v.App, titleOf(got), titleOf(content))
			}
		}
		if err == nil {
			break
		}
	}
	return err
}

// recoverFromBucket loses all hosts, and continues on as many new ones. Only the IDs of volumes may change.
func (m *model) recoverFromBucket(cluster.AppName, int) error {
	if err := m.fillBucket(); err != nil {
		return err
	}
	lost, before, want := m.servers, m.state(), m.recoverableData()
	for a := range before.Allocations() {
		if a.Completed() {
			m.completed = append(m.completed, m.replicas(a.App)...)
		}
	}
	for _, h := range lost {
		h.Stop()
	}
	first, err := m.restoreOnNewHost(lost[0], m.bucket)
	if err != nil {
		m.t.Fatal(err) // there is no cluster left to check
	}
	m.servers = servertest.Group{first}
	for _, old := range lost[1:] {
		h := m.leader().Adopt(old.Name)
		h.Agent.Disk.With(func() { h.Agent.Disk.Dump = "empty" })
		m.servers = append(m.servers, h)
	}
	if err := m.awaitData(want); err != nil {
		return err
	}
	servertest.PassTime(5 * servertest.SteadyLead) // the new servers get their votes
	for was := range before.Volumes() {
		if _, restored := want[was]; restored {
			v, _ := m.state().Volume(was.App, was.Name)
			m.renameVolume(was.ID, v.ID)
		}
		delete(m.facts, string(was.ID)+" data")
	}
	m.frozen = true
	return m.awaitTemporaryVolumes()
}

// awaitTemporaryVolumes waits until review apps, which have no backups, have empty volumes instead of their lost ones.
func (m *model) awaitTemporaryVolumes() error {
	lost := func(v *cluster.Volume) bool {
		app := m.state().LookupApp(v.App)
		return app != nil && m.state().Temporary(app) && v.Attached() && m.isLost(v)
	}
	for began := time.Now(); slices.ContainsFunc(slices.Collect(m.state().Volumes()), lost); servertest.PassTime(time.Second) {
		if time.Since(began) > 3*time.Minute {
			return errors.New("a review app still waits for its lost volume")
		}
	}
	return nil
}

// renameVolume applies what the model knows of a volume to its replacement.
func (m *model) renameVolume(was, now cluster.VolumeID) {
	for key, value := range m.facts {
		if value == string(was) {
			m.facts[key] = string(now)
		}
	}
	if data, known := m.facts[string(was)+" data"]; known {
		m.facts[string(now)+" data"] = data
	}
	m.writers[now], m.homes[string(now)] = m.writers[was], m.homes[string(was)]
}

// testRestore restores a test of the cluster, writes to its volumes, and backs them up. The cluster is stopped meanwhile, so
// the bucket must not change at all.
func (m *model) testRestore(cluster.AppName, int) error {
	if err := m.fillBucket(); err != nil {
		return err
	}
	want, from := m.recoverableData(), m.bucket
	m.frozen, from.Test = true, true
	defer m.stopServers()()
	before, began := m.bucketObjects(), time.Now()
	h, err := m.restoreOnNewHost(m.servers[0], from)
	if err != nil {
		return err
	}
	defer h.Stop()
	test := &model{t: m.t, servers: servertest.Group{h}, programs: m.programs, history: newHistory()}
	if err := test.awaitData(want); err != nil {
		return err
	}
	for v := range test.recoverableData() {
		test.write(v)
		if err == nil {
			err = servertest.ErrorOf(h.Client.BackUp(m.ctx(), v.App, v.Name, api.BackUp{Action: api.BackUpNow}, nil))
		}
	}
	servertest.PassTime(servertest.BucketDelay)
	if err != nil {
		return fmt.Errorf("back up the test: %v", err)
	}
	if !maps.EqualFunc(before, m.bucketObjects(), slices.Equal) {
		return errors.New("the test has changed the bucket")
	}
	if w := h.Agent.Welcome.Load(); w.Floating != "" {
		return fmt.Errorf("the test has taken the floating address %s", w.Floating)
	}
	if m.channels != nil && len(m.channels.received(began, "")) > 0 { // a heartbeat would hide that the cluster is down
		return fmt.Errorf("the test has sent %q", m.channels.received(began, ""))
	}
	return nil
}

func (m *model) bucketObjects() map[string][]byte {
	m.s3.Lock()
	defer m.s3.Unlock()
	return maps.Clone(m.s3.Objects)
}

// stopServers stops all servers until the result is called. Their replicas keep running.
func (m *model) stopServers() (start func()) {
	for _, h := range m.servers {
		h.Stop()
	}
	servertest.PassTime(time.Second)
	return func() {
		var started sync.WaitGroup
		for _, h := range m.servers {
			started.Go(h.Start) // none is ready without a quorum
		}
		started.Wait()
		servertest.PassTime(5 * servertest.SteadyLead)
	}
}

// titleOf shortens the content of a volume to the name of its file.
func titleOf(content string) string {
	title, _, _ := strings.Cut(content, "\x00")
	return title
}
