package server

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/internal/testutil/heldport"
	"paas/server/data/offsite"
)

// bucketDelay is how long a change may take to reach the bucket.
const bucketDelay = 25 * time.Second

// useBucketInMemory is useBucket for a bubble.
func (h *host) useBucketInMemory(s3 *fakes3.Server) BucketSource {
	h.t.Helper()
	address, web := heldport.Address(h.t), &http.Server{Handler: s3}
	l, err := listenInMemory(address)
	h.must(err)
	s3.Objects = map[string][]byte{}
	go func() { _ = web.Serve(l) }() // until Close
	h.t.Cleanup(func() { _ = web.Close() })
	from := h.useBucketAt("http://" + address)
	from.Dial = dial
	return from
}

// addBucket gives the cluster its bucket, unless it has one.
func (m *model) addBucket(cluster.AppName, int) error {
	if m.s3 == nil {
		m.s3 = &fakes3.Server{}
		m.bucket = m.leader().useBucketInMemory(m.s3)
	}
	return nil
}

// awaitsSchedule returns an error while a volume lacks the backups that a bucket turns on.
func awaitsSchedule(st *cluster.State) error {
	for v := range st.Volumes() {
		if app := offsite.DependentApp(st, v); app != nil && app.Service == nil && offsite.HasBucket(st) {
			if x := st.ArchiveOf(v.App, v.Name); x == nil || x.Undecided && !x.Scheduled {
				return fmt.Errorf("volume %s of %s gets no backups", v.Name, v.App)
			}
		}
	}
	return nil
}

// isLost reports whether a volume was on a node that a recovery has left behind.
func (m *model) isLost(v *cluster.Volume) bool {
	return v.Node != "" && errorOf(m.state().Node(v.Node)) != nil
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
		m.programs.with(func() {
			for _, line := range m.programs.log[v.ID] {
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
	passTime(bucketDelay)
	m.checkpoint()
	return nil
}

// recoverableData returns the content of each volume that a recovery must bring back.
func (m *model) recoverableData() map[*cluster.Volume]string {
	all := map[*cluster.Volume]string{}
	for v := range m.state().Volumes() {
		if m.isRecoverable(v) {
			all[v] = m.diskOf(v).read(v.ID)
		}
	}
	return all
}

// restoreOnNewHost starts a server from the bucket, on a host like the given one but with an empty disk and no flags.
func (m *model) restoreOnNewHost(like *host, from BucketSource) (*host, error) {
	h := makeHost(m.t, like.images.real)
	h.catalogs, h.registry, h.raftTimeout, h.token = like.catalogs, like.registry, like.raftTimeout, like.token
	h.agent.programs, h.agent.memoryBytes, h.agent.disk.dump = m.programs, like.agent.memoryBytes, "empty"
	b, err := RestoreBucket(m.ctx(), h.dir, from)
	if err != nil || len(b.Warnings) != len(like.server.Store.State().BackupSettings().Former) || b.LostRepositories != nil {
		return nil, fmt.Errorf("the restore returns %+v, %v", b, err)
	}
	h.start()
	return h, nil
}

// awaitData waits until each volume has its content under its old name, and can be backed up again.
func (m *model) awaitData(want map[*cluster.Volume]string) (err error) {
	for range 120 {
		passTime(time.Second)
		err = nil
		for was, content := range want {
			v, missing := m.state().Volume(was.App, was.Name)
			if missing != nil || m.isLost(v) || m.state().ArchiveOf(v.App, v.Name) == nil {
				err = errors.Join(err, fmt.Errorf("volume %s of %s is not restored", was.Name, was.App))
			} else if got := m.diskOf(v).read(v.ID); got != content {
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
		h.stop()
	}
	first, err := m.restoreOnNewHost(lost[0], m.bucket)
	if err != nil {
		m.t.Fatal(err) // there is no cluster left to check
	}
	m.servers = group{first}
	for _, old := range lost[1:] {
		h := m.leader().adopt(old.name)
		h.agent.disk.with(func() { h.agent.disk.dump = "empty" })
		m.servers = append(m.servers, h)
	}
	if err := m.awaitData(want); err != nil {
		return err
	}
	passTime(5 * steadyLead) // the new servers get their votes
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
	for began := time.Now(); slices.ContainsFunc(slices.Collect(m.state().Volumes()), lost); passTime(time.Second) {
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
	before := m.bucketObjects()
	h, err := m.restoreOnNewHost(m.servers[0], from)
	if err != nil {
		return err
	}
	defer h.stop()
	test := &model{t: m.t, servers: group{h}, programs: m.programs, history: newHistory()}
	if err := test.awaitData(want); err != nil {
		return err
	}
	for v := range test.recoverableData() {
		test.write(v)
		err = cmp.Or(err, errorOf(h.client.BackUp(m.ctx(), v.App, v.Name, api.BackUp{Action: api.BackUpNow}, nil)))
	}
	if passTime(bucketDelay); err != nil {
		return fmt.Errorf("back up the test: %v", err)
	}
	if !maps.EqualFunc(before, m.bucketObjects(), slices.Equal) {
		return errors.New("the test has changed the bucket")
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
		h.stop()
	}
	passTime(time.Second)
	return func() {
		var started sync.WaitGroup
		for _, h := range m.servers {
			started.Go(h.start) // none is ready without a quorum
		}
		started.Wait()
		passTime(5 * steadyLead)
	}
}

// titleOf shortens the content of a volume to the name of its file.
func titleOf(content string) string {
	title, _, _ := strings.Cut(content, "\x00")
	return title
}
