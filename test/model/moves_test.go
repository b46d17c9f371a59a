//go:build slow

package model

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// moveTwoVolumes gives an app a second volume for the time of a move. The leader changes after n/2 entries.
func (m *model) moveTwoVolumes(app cluster.AppName, n int) error {
	v, err := m.mounted(app)
	if err != nil {
		return err
	}
	second := cluster.VolumeName(fmt.Sprint("second-", m.next()))
	if err := m.prepare(func() error {
		return cmp.Or(servertest.ErrorOf(m.client().CreateVolume(m.ctx(), app, api.CreateVolume{Name: second})),
			servertest.ErrorOf(m.client().AttachVolume(m.ctx(), app, second, api.AttachVolume{Path: "/second", Process: v.Process})))
	}); err != nil {
		return err
	}
	err = m.moveToNextNode(v, n/2)
	m.checkpoint()
	detachErr := m.prepare(func() error {
		m.ask(app, "volume at /second", "schedule at /second")
		return m.client().DetachVolume(m.ctx(), app, second, "")
	})
	return cmp.Or(err, detachErr)
}

// moveToNextNode requires that all volumes next to v arrive with their data. A move to v's own node, or to one
// that is reserved for builds, must be refused.
func (m *model) moveToNextNode(v *cluster.Volume, entries int) error {
	at := slices.IndexFunc(m.servers, func(h *servertest.Host) bool { return h.Server.Node().ID == v.Node })
	to := servertest.Pick(m.servers, at+1).Server.Node().ID
	in := api.CopyVolume{Action: api.CopyMove, Name: cluster.VolumeName(fmt.Sprint("moved-", m.next())), Node: string(to)}
	client, sources := m.client(), m.state().ColocatedWith(v)
	move := func() error { return servertest.ErrorOf(client.CopyVolume(m.ctx(), v.App, v.Name, in, nil)) }
	if node, err := m.state().Node(to); err != nil || to == v.Node || node.Reserved() {
		if err := move(); !isRefusal(err) {
			return fmt.Errorf("a move to a node that cannot take the volume returns %v", err)
		}
		return nil
	}
	for _, source := range sources {
		m.ask(source.App, "volume")
	}
	result := make(chan error, 1)
	if err := m.interrupt(entries, func() error { go func() { result <- move() }(); return nil }, func() bool {
		target, err := m.state().Volume(v.App, in.Name)
		return len(result) > 0 && (err != nil || target.Copy == nil)
	}); err != nil {
		return err
	}
	for _, source := range sources {
		now, err := m.state().Volume(source.App, source.Name)
		if err != nil || now.Node != to || m.diskOf(now).Read(now.ID) != m.diskOf(source).Read(source.ID) {
			return fmt.Errorf("volume %s has not arrived with its data; the move returns %v", source.Name, <-result)
		}
		m.programs.With(func() { m.programs.Log[now.ID] = slices.Clone(m.programs.Log[source.ID]) }) // no backup may have those yet
	}
	return nil
}

// moveToOtherDisk moves a volume between the default disk and an offered one. The leader changes after n/2 entries.
func (m *model) moveToOtherDisk(app cluster.AppName, n int) error {
	v, err := m.mounted(app)
	if err != nil {
		return err
	}
	in := api.CopyVolume{Action: api.CopyMove, Name: cluster.VolumeName(fmt.Sprint("moved-", m.next())), Disk: "/mnt/big"}
	m.diskOf(v).Offer(in.Disk)
	if v.Location.Disk != "" {
		in.Disk = cluster.DefaultDisk
	}
	servertest.PassTime(5 * time.Second)
	m.ask(v.App, "volume")
	client, result := m.client(), make(chan error, 1)
	move := func() { result <- servertest.ErrorOf(client.CopyVolume(m.ctx(), v.App, v.Name, in, nil)) }
	if err := m.interrupt(n/2, func() error { go move(); return nil }, func() bool {
		target, err := m.state().Volume(v.App, in.Name)
		return len(result) > 0 && (err != nil || target.Copy == nil)
	}); err != nil {
		return err
	}
	now, err := m.state().Volume(v.App, v.Name)
	if err != nil || now.Location == v.Location || m.diskOf(now).Read(now.ID) != m.diskOf(v).Read(v.ID) {
		return fmt.Errorf("volume %s has not changed its disk with its data; the move returns %v", v.Name, <-result)
	}
	m.programs.With(func() { m.programs.Log[now.ID] = slices.Clone(m.programs.Log[v.ID]) })
	return nil
}

// useAnOffer gives an app a further volume in an offered directory, for the time of a restart. If n is odd, that is an
// existing directory.
func (m *model) useAnOffer(app cluster.AppName, n int) error {
	v, err := m.mounted(app)
	if err != nil {
		return err
	}
	in := api.CreateVolume{Name: cluster.VolumeName(fmt.Sprint("offered-", m.next())), Node: string(v.Node)}
	in.Location.Disk = "/mnt/big"
	if n%2 == 1 {
		in.Location = cluster.VolumeLocation{Directory: "/mnt/big/" + string(in.Name)}
	}
	m.diskOf(v).Offer("/mnt/big")
	servertest.PassTime(5 * time.Second)
	m.checkpoint()
	if _, err := m.client().CreateVolume(m.ctx(), app, in); err != nil {
		return err
	}
	if in.Location.Directory != "" && !m.user.has(cluster.RoleDeveloper, "") {
		return fmt.Errorf("%s got a directory of a node without a role in the whole cluster", m.user.title)
	}
	m.checkpoint()
	return cmp.Or(m.prepare(func() error {
		return servertest.ErrorOf(m.client().AttachVolume(m.ctx(), app, in.Name, api.AttachVolume{Path: "/offered", Process: v.Process}))
	}), m.prepare(func() error { return m.restartApp(app, 0) }), m.wantOnlyUser(app, in.Location), m.prepare(func() error {
		m.ask(app, "volume at /offered", "schedule at /offered")
		return m.client().DetachVolume(m.ctx(), app, in.Name, "")
	}), m.prepare(func() error {
		if created, err := m.state().Volume(app, in.Name); err == nil {
			m.asked = append(m.asked, string(created.ID)+" data")
		}
		return m.client().DestroyVolume(m.ctx(), app, in.Name, in.Name)
	}))
}

// wantOnlyUser requires that the replicas of app mount a volume at a location, and that no other app gets its directory.
func (m *model) wantOnlyUser(app cluster.AppName, at cluster.VolumeLocation) error {
	for other := range m.state().Apps() {
		for _, replica := range m.replicas(other.Name) {
			mounts := slices.ContainsFunc(replica.Mounts, func(x cluster.Mount) bool { return x.Location == at })
			if other.Name == app && len(replica.Mounts) > 0 && !mounts || other.Name != app && mounts && at.Directory != "" {
				return fmt.Errorf("%s was given %s, and %s mounts %+v", app, at.Describe(), other.Name, replica.Mounts)
			}
		}
	}
	return nil
}
