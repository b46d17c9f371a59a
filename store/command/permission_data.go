package command

import (
	"cmp"
	"slices"

	"paas/cluster"
)

// LeftoverRefusal is the error for a caller who lacks role in the whole cluster, and asks for the volume of an earlier
// app. A caller with that role had the same access while that app existed.
func LeftoverRefusal(v *cluster.Volume, role cluster.Role) error {
	return cluster.Errorf(cluster.KindForbidden, "volume_exists", "volume %s belongs to a previous app %s", v.Name, v.App).
		Because("this requires the cluster-wide role %s", role).
		WithHint("choose another volume name, or ask an owner to attach or destroy that volume")
}

// needVolume requires role in the app that owns v, which may be nil.
func (p permission) needVolume(role cluster.Role, v *cluster.Volume) error {
	switch {
	case v == nil:
		return nil
	case p.state.IsLeftover(v) && !p.has(role, ""):
		return LeftoverRefusal(v, role)
	}
	return p.need(role, v.App)
}

func (p permission) needNamedVolume(role cluster.Role, app cluster.AppName, name cluster.VolumeName) error {
	v, _ := p.state.Volume(app, name)
	return p.needVolume(role, v)
}

// needMounts checks the volumes of want that the app does not mount yet. want may be nil.
func (p permission) needMounts(app cluster.AppName, want *cluster.MountSet) error {
	if want == nil {
		return nil
	}
	have := p.state.MountSetOf(app)
	for v := range p.state.Volumes() {
		mounts := func(m cluster.ServiceMount) bool { return m.Volume == v.ID }
		if slices.ContainsFunc(want.All, mounts) && !slices.ContainsFunc(have.All, mounts) {
			if err := p.needVolume(cluster.RoleDeveloper, v); err != nil {
				return err
			}
		}
	}
	return nil
}

// needArchive requires the developer role in the app that owns the backups.
func (p permission) needArchive(id cluster.ArchiveID) error {
	switch x := p.state.Archive(id); {
	case x == nil:
		return nil
	case p.state.IsLeftoverArchive(x):
		return cmp.Or(refusedAs(p.needDeveloper(""), "the backups belong to a previous app %s", x.App), p.needDeveloper(x.App))
	default:
		return p.needDeveloper(x.App)
	}
}

func (c CreateVolume) authorize(p permission) error {
	if err := p.needDeveloper(""); err != nil && c.Location.Directory != "" { // as for a leftover, no app owns the data
		return refusedAs(err, "an existing directory of a node belongs to no app")
	}
	return p.needNamedVolume(cluster.RoleDeveloper, c.App, c.Name)
}

func (c AttachVolume) authorize(p permission) error {
	return cmp.Or(p.needNamedVolume(cluster.RoleDeveloper, c.App, c.Name), p.needDeveloper(cmp.Or(c.Guest, c.App)))
}

func (c DetachVolume) authorize(p permission) error {
	return p.needNamedVolume(cluster.RoleDeveloper, c.App, c.Name)
}

func (c DestroyVolume) authorize(p permission) error {
	return p.needNamedVolume(cluster.RoleOperator, c.App, c.Name)
}

func (c AcceptVolumeLoss) authorize(p permission) error {
	return p.needVolume(cluster.RoleOperator, p.state.VolumeByID(c.App, c.ID))
}

func (c FinishVolume) authorize(p permission) error {
	return p.needNamedVolume(cluster.RoleDeveloper, c.App, c.Replaces)
}

func (c ArrangeService) authorize(p permission) error { return p.needMounts(c.App, c.Mounts) }

// An earlier release can mount a volume that has been taken from the app since.
func (c Rollback) authorize(p permission) error {
	if r, err := c.Target(p.state); err == nil {
		return p.needMounts(c.App, r.Mounts)
	}
	return nil
}

func (c KeepArchive) authorize(p permission) error {
	return p.needNamedVolume(cluster.RoleDeveloper, c.App, c.Volume)
}

func (c NoteRehearsal) authorize(p permission) error { return p.needArchive(c.ID) }

func (c BeginCopy) authorize(p permission) error {
	if c.Service != nil && c.Service.AdoptedBy != "" {
		if err := p.needProject(cluster.RoleDeveloper, c.Service.AdoptedBy); err != nil { // it may be protected
			return err
		}
	}
	if c.Service != nil {
		return cmp.Or(c.Service.authorize(p), p.needArchive(c.Copy.Archive))
	}
	if named, err := p.state.Volume(c.App, c.Copy.From); err == nil && c.Copy.IsLiveMove() {
		for _, v := range p.state.VolumesToMove(named, c.Node) {
			if err := p.needVolume(cluster.RoleDeveloper, v); err != nil {
				return err
			}
		}
	}
	return cmp.Or(p.needDeveloper(c.App), p.needArchive(c.Copy.Archive),
		p.needNamedVolume(cluster.RoleDeveloper, c.App, c.Copy.From),
		p.needVolume(cluster.RoleDeveloper, p.state.VolumeByID(c.App, c.Copy.Source)),
		p.needVolume(cluster.RoleDeveloper, p.state.VolumeByID(c.App, c.Copy.InPlaceOf)))
}

func (c EndCopy) authorize(p permission) error {
	return p.needVolume(cluster.RoleDeveloper, p.state.CopyTarget(c.ID))
}
