package command

import (
	"fmt"
	"time"

	"paas/cluster"
)

// SetStandby adds a standby to a service, with a new volume on Node unless an earlier standby left its volume. If the
// service has a standby, it changes Sync.
type SetStandby struct {
	By
	App  cluster.AppName
	Node cluster.NodeID
	Sync bool
}

func (c SetStandby) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveService(d, c.App)
	switch {
	case err != nil:
		return Outcome{}, err
	case app.Current == 0:
		return Outcome{}, noRelease(c.App)
	case app.Pair == nil:
		if err := c.attach(d, *app.Service); err != nil {
			return Outcome{}, err
		}
		app.Pair, app.Formation = &cluster.Pair{}, cluster.CloneConfig(app.Formation)
		app.Formation[app.Service.Standby()] = 1
	case app.Pair.Phase.ChangesPrimary(), app.Pair.Phase == cluster.PairUnconfirmed:
		return Outcome{}, pairBusyError(&app)
	case app.Pair.Sync == c.Sync && app.Pair.Phase != cluster.PairEnding:
		return Outcome{}, errUnchanged
	}
	seeded := app.Pair.IsSeeded()
	app.Pair = app.Pair.Renewed(c.At)
	app.Pair.Phase, app.Pair.Since, app.Pair.Sync = cluster.PairAlone, c.At, c.Sync
	app.Pair.Seeded = seeded && d.State().Supports(cluster.LevelRecovery)
	d.PutApp(app)
	kind := map[bool]string{false: "an asynchronous", true: "a synchronous"}[c.Sync]
	c.event(d, cluster.Event{Action: "standby.set", App: c.App, Text: fmt.Sprintf("%s gets %s standby", c.App, kind)})
	return Outcome{}, nil
}

// attach gives the standby's process type its volume.
func (c SetStandby) attach(d *cluster.Draft, s cluster.Service) error {
	primary, err := d.State().Volume(c.App, s.Volume())
	if err != nil {
		return err
	}
	if c.Node == primary.Node || c.Node == "" {
		return cluster.Conflict("standby", "cannot add a standby to %s", c.App).Because("it would run on the primary's node").
			WithFix("choose another node", "paas nodes")
	}
	if left, err := d.State().Volume(c.App, s.StandbyVolume()); err != nil {
		if _, err := (CreateVolume{By: c.By, App: c.App, Name: s.StandbyVolume(), Node: c.Node}).apply(d); err != nil {
			return err
		}
	} else if d.State().IsLeftover(left) && d.State().Supports(cluster.LevelRecovery) {
		return cluster.Conflict("volume_exists", "cannot add a standby to %s", c.App).
			Because("a previous database with that name left its data in volume %s", left.Name).
			WithFix("destroy it first", "paas volumes destroy %s -a %s", left.Name, c.App)
	} else if left.Node != c.Node {
		return cluster.Conflict("volume_exists", "cannot add a standby to %s", c.App).
			Because("a previous standby left its data on another node").
			WithFix("destroy it first", "paas volumes destroy %s -a %s", left.Name, c.App)
	}
	changeVolume(d, c.App, s.StandbyVolume(), func(v *cluster.Volume) { v.Process, v.Path = s.Standby(), primary.Path })
	return nil
}

func pairBusyError(app *cluster.App) error {
	return cluster.Conflict("standby", "the standby of %s was not changed", app.Name).Because("its state is changing").
		WithFix("try again; see the state", "paas databases info %s", app.Name)
}

// MovePair takes a pair to its next phase. It is refused unless the pair still has Version.
// PairPromoting swaps the roles. From PairAlone to itself, the standby copies all data again.
type MovePair struct {
	By
	App     cluster.AppName
	Version int64
	Phase   cluster.PairPhase
	// Why is the text of an event; "" creates none.
	Why string
	// After is a version that the new one has to exceed, and Failover the report of a promotion. Both need
	// cluster.LevelRecovery.
	After    int64             `json:",omitempty"`
	Failover *cluster.Failover `json:",omitempty"`
}

func (c MovePair) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveService(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	was, s := app.Pair, *app.Service
	if was == nil || was.Version != c.Version || !was.Phase.CanTransitionTo(c.Phase) {
		return Outcome{}, pairBusyError(&app)
	}
	app.Pair = was.Moved(c.Phase, c.At, c.After)
	if d.State().Supports(cluster.LevelRecovery) {
		app.Pair = was.Recorded(*app.Pair)
	}
	if c.Failover != nil {
		report := *c.Failover
		report.At, report.Version = c.At, app.Pair.Version
		app.Pair.Failover = &report
	} else if was.Failover != nil && c.Phase == cluster.PairPromoting { // the next count belongs to this promotion
		app.Pair.Failover = new(*was.Failover)
		app.Pair.Failover.Version = 0
	}
	switch c.Phase {
	case cluster.PairPromoting:
		if err := swapNames(d, c.App, s.Volume(), s.StandbyVolume()); err != nil {
			return Outcome{}, err
		}
		s.Swapped = !s.Swapped
		app.Service = &s
	case cluster.PairEnded:
		changeVolume(d, c.App, s.StandbyVolume(), func(v *cluster.Volume) { v.Process, v.Path = "", "" })
		app.Pair, app.Formation = nil, cluster.CloneConfig(app.Formation)
		delete(app.Formation, s.Standby())
	}
	d.PutApp(app)
	if c.Why != "" {
		c.event(d, cluster.Event{Action: "standby." + string(c.Phase), App: c.App, Text: c.Why})
	}
	return Outcome{}, nil
}

// pairedService returns a copy of a service that has a standby, with a copy of its pair.
func pairedService(d *cluster.Draft, name cluster.AppName) (cluster.App, error) {
	app, err := liveService(d, name)
	if err != nil {
		return app, err
	}
	if app.Pair == nil {
		return app, cluster.Conflict("standby", "%s has no standby", name).
			WithFix("add one", "paas databases standby %s on", name)
	}
	app.Pair = new(*app.Pair)
	return app, nil
}

// PauseFailover turns the automatic failover of a service off, or on again.
type PauseFailover struct {
	By
	App    cluster.AppName
	Paused bool
}

func (c PauseFailover) apply(d *cluster.Draft) (Outcome, error) {
	app, err := pairedService(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if app.Pair.Paused == c.Paused {
		return Outcome{}, errUnchanged
	}
	// A new version refuses a failover that was decided before the pause.
	if app.Pair.Phase == cluster.PairInSync {
		app.Pair = app.Pair.Renewed(c.At)
	}
	app.Pair.Paused = c.Paused
	d.PutApp(app)
	verb := "resumed"
	if c.Paused {
		verb = "paused"
	}
	c.event(d, cluster.Event{Action: "standby." + verb, App: c.App, Text: "automatic failover is " + verb})
	return Outcome{}, nil
}

// SetLease changes the lease of a pair. It is refused unless the pair still has Version.
type SetLease struct {
	By
	App          cluster.AppName
	Version      int64
	Lease, Fence time.Duration
}

func (c SetLease) apply(d *cluster.Draft) (Outcome, error) {
	app, err := pairedService(d, c.App)
	switch {
	case err != nil:
		return Outcome{}, err
	case app.Pair.Version != c.Version:
		return Outcome{}, pairBusyError(&app)
	case c.Lease < cluster.PairLease || c.Fence < c.Lease:
		return Outcome{}, cluster.Invalid("standby", "a lease of %s with a fence of %s is not valid", c.Lease, c.Fence)
	}
	if c.Lease != app.Pair.LeaseTime() {
		app.Pair = app.Pair.Renewed(c.At)
		c.event(d, cluster.Event{Action: "standby.lease", App: c.App,
			Text: fmt.Sprintf("the primary's lease is now %s, to match the latency of the nodes", c.Lease)})
	}
	app.Pair.Lease, app.Pair.Fence = c.Lease, c.Fence
	d.PutApp(app)
	return Outcome{}, nil
}

// CountLoss completes the report of the failover at Version with the commits that only the former primary has.
type CountLoss struct {
	By
	App     cluster.AppName
	Version int64
	Commits int64
}

func (c CountLoss) apply(d *cluster.Draft) (Outcome, error) {
	app, err := pairedService(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if f := app.Pair.Failover; f == nil || f.Version != c.Version || f.Counted {
		return Outcome{}, errUnchanged
	}
	report := *app.Pair.Failover
	report.Counted, report.LostCommits = true, c.Commits
	app.Pair.Failover = &report
	d.PutApp(app)
	text := "the former primary is back; " + report.String()
	if c.Commits > 0 {
		text += "; they are kept for 7 days in a diverged-* directory on volume " + string(app.Service.StandbyVolume())
	}
	c.event(d, cluster.Event{Action: "standby.loss", App: c.App, Text: text})
	return Outcome{}, nil
}
