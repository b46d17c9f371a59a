//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing/iotest"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/servertest"
)

// mounted returns the volume that an app or a database uses.
func (m *model) mounted(app cluster.AppName) (*cluster.Volume, error) {
	for v := range m.state().VolumesOf(app) {
		if v.Attached() && v.Node != "" { // it has no node until the app first runs
			return v, nil
		}
	}
	return nil, cluster.NotFound("volume", "%s has no volume", app)
}

// backUpAndDamage returns an app's volume, with the content and the time of a backup that it no longer matches.
func (m *model) backUpAndDamage(app cluster.AppName) (v *cluster.Volume, good string, at time.Time, err error) {
	if v, err = m.mounted(app); err != nil {
		return nil, "", at, err
	}
	good = m.write(v)
	err = m.backUp(v)
	servertest.PassTime(time.Second)
	at = time.Now()
	servertest.PassTime(time.Second)
	m.write(v)
	m.checked = m.state()
	return v, good, at, err
}

func (m *model) wantContent(app cluster.AppName, want string) error {
	v, err := m.mounted(app)
	if err != nil || m.diskOf(v).Read(v.ID) != want {
		return fmt.Errorf("%s does not have the restored data; %v", app, err)
	}
	return nil
}

func (m *model) restoreAndAttach(app cluster.AppName, _ int) error {
	c, to := m.client(), cluster.VolumeName(fmt.Sprint("restored-", m.next()))
	v, good, at, err := m.backUpAndDamage(app)
	if err == nil {
		_, err = c.CopyVolume(m.ctx(), app, v.Name, api.CopyVolume{Action: api.CopyRestore, Name: to, To: at}, nil)
	}
	if err != nil {
		return err
	}
	m.checkpoint()
	m.ask(app, "volume")
	return cmp.Or(c.DetachVolume(m.ctx(), app, v.Name, ""),
		servertest.ErrorOf(c.AttachVolume(m.ctx(), app, to, api.AttachVolume{Path: v.Path, Process: v.Process})), m.wantContent(app, good))
}

// restoreInPlace also undoes the restore if n is odd.
func (m *model) restoreInPlace(app cluster.AppName, n int) error {
	v, good, at, err := m.backUpAndDamage(app)
	if err != nil {
		return err
	}
	m.ask(app, "volume")
	m.takeStarted()
	if _, err := m.client().CopyVolume(m.ctx(), app, v.Name, api.CopyVolume{Action: api.CopyRestore, InPlace: true, To: at}, nil); err != nil {
		return err
	}
	if slices.ContainsFunc(m.takeStarted(), func(a mesh.Assignment) bool { return a.App == app && len(a.Mounts) == 0 }) {
		return fmt.Errorf("%s ran without its volume", app)
	}
	if err := m.wantContent(app, good); err != nil || n%2 == 0 {
		return err
	}
	undo := api.CopyVolume{Action: api.CopyRestore, InPlace: true, From: m.state().VolumeByID(app, v.ID).Name}
	return cmp.Or(servertest.ErrorOf(m.client().CopyVolume(m.ctx(), app, v.Name, undo, nil)), m.wantContent(app, m.diskOf(v).Read(v.ID)))
}

// retryRestore restores the latest backup in place. The first attempt fails, because the disk is full.
func (m *model) retryRestore(app cluster.AppName, _ int) error {
	v, good, _, err := m.backUpAndDamage(app)
	if err != nil {
		return err
	}
	disk := m.diskOf(v)
	if m.hasLog(app) {
		good = disk.Read(v.ID)
	}
	for _, full := range []bool{true, false} {
		disk.With(func() { disk.Full = full })
		_, err := m.client().CopyVolume(m.ctx(), app, v.Name, api.CopyVolume{Action: api.CopyRestore, InPlace: true}, nil)
		disk.With(func() { disk.Full = false })
		if full && isRefusal(err) && !strings.Contains(err.Error(), "full") {
			return err
		} else if (err != nil) != full {
			return fmt.Errorf("the disk is full: %t; the restore returns %v", full, err)
		}
		m.checkpoint()
		m.ask(app, "volume")
	}
	return m.wantContent(app, good)
}

// importVolume replaces the files of an app's volume. If n is odd, an upload that breaks comes first.
func (m *model) importVolume(app cluster.AppName, n int) error {
	v, err := m.mounted(app)
	if err != nil {
		return err
	}
	if n%2 == 1 && m.user == nil { // check needs the rights of the owner
		before, broken := m.write(v), errors.New("the source has failed")
		err := m.client().ImportVolume(m.ctx(), app, v.Name, io.MultiReader(strings.NewReader("a part"), iotest.ErrReader(broken)), nil)
		if !errors.Is(err, broken) {
			return cmp.Or(err, errors.New("a broken upload was imported"))
		}
		if err := cmp.Or(m.check(), m.wantContent(app, before)); err != nil {
			return err
		}
	}
	m.ask(app, "volume")
	files := servertest.FilesNamed(fmt.Sprint("imported ", m.next()))
	return cmp.Or(m.client().ImportVolume(m.ctx(), app, v.Name, strings.NewReader(files), nil), m.wantContent(app, files))
}

// detach leaves an app without a volume, so that its replicas can overlap.
func (m *model) detach(app cluster.AppName, _ int) error {
	v, err := m.mounted(app)
	if err != nil {
		return err
	}
	m.ask(app, "volume", "schedule")
	return m.client().DetachVolume(m.ctx(), app, v.Name, "")
}

// unattached chooses a volume that an app does not use, which an earlier app may have left. It creates one if there is none.
func (m *model) unattached(app cluster.AppName, n int) (cluster.VolumeName, error) {
	all := slices.DeleteFunc(slices.Collect(m.state().VolumesOf(app)), func(v *cluster.Volume) bool {
		return v.Attached() || v.Destroyed || m.isLost(v)
	})
	if len(all) > 0 {
		return servertest.Pick(all, n).Name, nil
	}
	in := api.CreateVolume{Name: cluster.VolumeName(fmt.Sprint("spare-", m.next()))}
	return in.Name, m.prepare(func() error { return servertest.ErrorOf(m.client().CreateVolume(m.ctx(), app, in)) })
}

// attachOld mounts an unattached volume. If the app has another, that is only for a moment.
func (m *model) attachOld(app cluster.AppName, n int) error {
	old, err := m.unattached(app, n)
	if err != nil {
		return err
	}
	in := api.AttachVolume{Path: "/data", Process: m.processOf(app)}
	if servertest.ErrorOf(m.mounted(app)) == nil {
		in.Path = "/old"
	}
	m.ask(app, toRegress)
	if _, err := m.client().AttachVolume(m.ctx(), app, old, in); err != nil || in.Path == "/data" {
		return err
	}
	m.checkpoint()
	return m.prepare(func() error {
		m.ask(app, "volume at /old", "schedule at /old")
		return m.client().DetachVolume(m.ctx(), app, old, "")
	})
}

func (m *model) destroyVolume(app cluster.AppName, n int) error {
	name, err := m.unattached(app, n)
	if err != nil {
		return err
	}
	v, _ := m.state().Volume(app, name)
	m.asked = append(m.asked, string(v.ID)+" data")
	return m.client().DestroyVolume(m.ctx(), app, name, name)
}

// download reads a volume of an app or of its project, which a destroyed service may have left.
func (m *model) download(app cluster.AppName, n int) error {
	home := m.homes[m.label(app)]
	v := servertest.Pick(slices.DeleteFunc(slices.Collect(m.state().Volumes()), func(v *cluster.Volume) bool {
		leftover := home != nil && m.homes[string(v.ID)] == home && m.label(v.App) == ""
		return !v.Written || v.Destroyed || m.isLost(v) || v.App != app && !leftover
	}), n)
	m.frozen = true
	if v == nil {
		return cluster.NotFound("volume", "%s has no volume", app)
	}
	err := m.client().DownloadVolume(m.ctx(), v.App, v.Name, io.Discard)
	if err != nil {
		return err
	}
	return m.wantOperator(m.label(app))
}

// scheduleBackups turns the daily backups of an app's volume off if n is a multiple of 3, and else on.
func (m *model) scheduleBackups(app cluster.AppName, n int) error {
	v, err := m.mounted(app)
	if err != nil {
		return err
	}
	m.ask(app, "schedule")
	return servertest.ErrorOf(m.client().BackUp(m.ctx(), app, v.Name, api.BackUp{Action: servertest.Pick([]string{api.BackUpOff, api.BackUpOn, api.BackUpOn}, n)}, nil))
}
