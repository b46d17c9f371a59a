package command

import (
	"paas/cluster"
)

// AddDrain creates a drain. It is refused if the name is taken, or if the app or the cluster already has
// cluster.MaxDrains.
type AddDrain struct {
	By
	Drain cluster.Drain // CreatedAt and CreatedBy are By's
}

func (c AddDrain) apply(d *cluster.Draft) (Outcome, error) {
	x := c.Drain
	if err := x.Validate(); err != nil {
		return Outcome{}, err
	}
	of := "the whole cluster"
	if x.App != "" {
		if _, err := liveApp(d, x.App); err != nil {
			return Outcome{}, err
		}
		of = "app " + string(x.App)
	}
	if _, err := d.State().Drain(x.Name); err == nil {
		return Outcome{}, cluster.Conflict("drain_name", "drain name %s is taken", x.Name).
			WithFlags("choose another name", "name=NAME")
	}
	count := 0
	for other := range d.State().Drains() {
		if other.App == x.App {
			count++
		}
	}
	if count >= cluster.MaxDrains {
		return Outcome{}, cluster.Conflict("drains", "the drain was not created").
			Because("%s has reached the limit of %d drains", of, count).WithFix("remove one", "paas drains remove NAME")
	}
	x.CreatedAt, x.CreatedBy = c.At, c.Actor
	d.PutDrain(x)
	c.record(d, cluster.Event{Action: "drain.added", App: x.App, Target: string(x.Name)}, of, x.Address)
	return Outcome{}, nil
}

// RemoveDrain removes a drain.
type RemoveDrain struct {
	By
	Name cluster.DrainName
}

func (c RemoveDrain) apply(d *cluster.Draft) (Outcome, error) {
	x, err := d.State().Drain(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	d.RemoveDrain(c.Name)
	c.record(d, cluster.Event{Action: "drain.removed", App: x.App, Target: string(x.Name)}, x.Address)
	return Outcome{}, nil
}
