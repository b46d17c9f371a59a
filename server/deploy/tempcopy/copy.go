package tempcopy

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/services"
	"paas/store/command"
)

// Data decides what a copy starts with. A cache always starts empty.
type Data int

const (
	// Empty reads no backup.
	Empty Data = iota
	// BackupOrEmpty restores the latest backup, and only warns if there is none.
	BackupOrEmpty
	// Backup restores the latest backup, and fails if there is none.
	Backup
)

// Copy describes a temporary database or volume.
type Copy struct {
	// Of is the app with the original. It may be "" for an Empty database.
	Of cluster.AppName
	// Service is set for a database, and Volume otherwise.
	Service *cluster.Service
	Volume  *cluster.Volume
	Data    Data
	// Plan names the plan of a database. A restored one has that of the original by default.
	Plan string
	// Node is "" for any. Place sets it unless Data is Empty.
	Node cluster.NodeID
}

// Owner tells whose a copy is.
type Owner struct {
	// App is a child app, which will have a link to the database at Host. With Member, it is the service's app instead.
	App  cluster.AppName
	Host cluster.Hostname
	// Member is set in an environment. Its apply creates whatever starts empty, with the settings of its file.
	Member *cluster.ProjectMember
}

func (c *Copy) volumeName() cluster.VolumeName {
	if c.Service != nil {
		return c.Service.Volume()
	}
	return c.Volume.Name
}

func (c *Copy) wantsData() bool { return c.Data != Empty && (c.Service == nil || !c.Service.Cache) }

// restores reports whether Create tries a restore. Without an archive in use, any backups are of an earlier volume.
func (c *Copy) restores(st *cluster.State) bool {
	return c.wantsData() && (c.Data == Backup || st.ArchiveOf(c.Of, c.volumeName()) != nil)
}

// Need returns the least room that c takes. That includes a container if it names a plan.
func (m *Maker) Need(ctx context.Context, c *Copy) scheduler.Need {
	st, need := m.Store.State(), scheduler.Need{On: c.Node}
	if c.Service == nil {
		need.For = fmt.Sprintf("the copy of %s's volume %s", c.Of, c.Volume.Name)
	} else {
		need.For = "the copy of " + cmp.Or(string(c.Of), c.Service.Kind)
		if plan, err := services.FindPlan(c.Plan); err == nil && c.Plan != "" { // Create reports the error
			need.Process = plan.Size()
		}
	}
	switch x := st.ArchiveOf(c.Of, c.volumeName()); {
	case !c.restores(st):
	case x != nil:
		need.DiskBytes = m.config.Volumes.RestoredBytes(ctx, x.ID, time.Time{})
	case c.Service == nil:
		need.DiskBytes = m.config.Volumes.VolumeBytes(ctx, c.Volume)
	}
	return need
}

// Place checks that needs fit together, and sets the nodes of copies. needs has the Need of each copy, which the caller may
// have adjusted, and then those of anything else. purpose is like "the rehearsal".
func (m *Maker) Place(purpose string, copies []*Copy, needs []scheduler.Need) error {
	st := m.Store.State()
	nodes, short := scheduler.Admit(st, m.config.Spaces, needs...)
	if short != nil {
		return short.Refuse(cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "there is no room for %s", purpose).
			WithDetails("stop an app or add a node", "paas nodes"))
	}
	for i, c := range copies {
		if c.Data != Empty {
			c.Node = nodes[i]
		}
	}
	return nil
}

// Create makes a copy, and returns the app that has it and whether it has data. A database runs by then. send may be nil.
func (m *Maker) Create(ctx context.Context, c *Copy, o Owner, send func(api.Progress)) (name cluster.AppName, restored bool, err error) {
	in := api.CreateService{Name: o.App, Project: o.Member, Plan: c.Plan, Node: string(c.Node)}
	if o.Member == nil {
		name, release := m.reserveName(o.App, strings.TrimSuffix(string(o.Host), ".internal"))
		defer release()
		in.Name, in.Parent = name, o.App
	}
	if s := c.Service; s != nil {
		in.Kind, in.Version, in.Cache, in.Extensions = s.Kind, s.Version, s.Cache, s.Extensions
		in.Inherited = s.AllSettings()
	}
	if c.restores(m.Store.State()) {
		err := m.restore(ctx, c, in, send)
		if missing := cluster.KindOf(err) == cluster.KindNotFound && cluster.HasCode(err, "data_backup"); !missing || c.Data == Backup {
			return in.Name, err == nil, err
		}
	}
	if c.wantsData() {
		control.NewReport(send).Warn(fmt.Sprintf("volume %s of %s has no backup to copy; it starts empty", c.volumeName(), c.Of))
	}
	if o.Member == nil {
		_, err = m.config.Databases.CreateService(ctx, in, send)
	}
	return in.Name, false, err
}

func (m *Maker) restore(ctx context.Context, c *Copy, in api.CreateService, send func(api.Progress)) error {
	if c.Service != nil {
		in.From = c.Of
		_, err := m.config.Databases.CreateService(ctx, in, send)
		return err
	}
	if member := in.Project; member != nil && m.Store.State().Members(member.Name)[member.Service] == nil {
		if _, err := m.Store.Propose(ctx, command.JoinProject{By: m.By(ctx), App: in.Name, Member: *member, Create: true}); err != nil {
			return err
		}
	}
	return m.config.Volumes.RestoreElsewhere(ctx, c.Volume, in.Name, c.Node, send)
}
