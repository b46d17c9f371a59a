package command

import (
	"fmt"

	"paas/cluster"
)

// SetAutoscale sets the autoscaling policy of a process type. A nil policy returns the type to manual scaling, at its
// current number of replicas.
type SetAutoscale struct {
	By
	App    cluster.AppName
	Of     cluster.ProcessType
	Policy *cluster.Autoscale `cbor:",omitempty"`
}

func (c SetAutoscale) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if c.Policy == nil {
		return c.end(d, app)
	}
	if err := c.Policy.ValidateFor(c.Of); err != nil {
		return Outcome{}, err
	}
	policy := c.Policy.At(c.At)
	n := policy.Clamp(app.Scaled(c.Of))
	if err := checkQuantity(d.State(), &app, c.Of, n); err != nil {
		return Outcome{}, err
	}
	if err := singleUser(d.State(), c.App, c.Of, c.Policy.Max); err != nil {
		return Outcome{}, err
	}
	if was, ok := app.Autoscale[c.Of]; ok && was.Equal(*c.Policy) && n == app.Scaled(c.Of) {
		return Outcome{}, errUnchanged
	}
	app.Autoscale = cluster.CloneConfig(app.Autoscale)
	app.Autoscale[c.Of] = *c.Policy
	app.Formation = cluster.CloneConfig(app.Formation)
	app.Formation[c.Of] = n
	d.PutApp(app)
	c.record(d, cluster.Event{Action: "autoscale.set", App: c.App, Target: string(c.Of)}, c.Of, c.Policy)
	return Outcome{}, nil
}

// end removes the policy and keeps the current number of replicas.
func (c SetAutoscale) end(d *cluster.Draft, app cluster.App) (Outcome, error) {
	if _, ok := app.Autoscale[c.Of]; !ok {
		return Outcome{}, errUnchanged
	}
	app.Autoscale = cluster.CloneConfig(app.Autoscale)
	delete(app.Autoscale, c.Of)
	d.PutApp(app)
	c.record(d, cluster.Event{Action: "autoscale.ended", App: c.App, Target: string(c.Of)}, c.Of, app.Scaled(c.Of))
	return Outcome{}, nil
}

// Rescale applies a decision of the autoscaler. It changes nothing if the policy was removed or the type is stopped.
type Rescale struct {
	By
	App      cluster.AppName
	Of       cluster.ProcessType
	Quantity int
	Why      string // one sentence with numbers
}

func (c Rescale) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	policy, ok := app.Autoscale[c.Of]
	policy = policy.At(c.At)
	before, n := app.Scaled(c.Of), policy.Clamp(c.Quantity)
	if !ok || n == before || app.Stops(c.Of) {
		return Outcome{}, errUnchanged
	}
	app.Formation = cluster.CloneConfig(app.Formation)
	app.Formation[c.Of] = n
	d.PutApp(app)
	c.event(d, cluster.Event{Action: "autoscale.changed", App: c.App, Target: string(c.Of),
		Text:   fmt.Sprintf("%s %d → %d: %s", c.Of, before, n, c.Why),
		Before: fmt.Sprint(before), After: fmt.Sprint(n)})
	return Outcome{}, nil
}

// checkManualScaling returns an error for manual scaling of a process type that has an autoscaling policy.
func checkManualScaling(app *cluster.App, t cluster.ProcessType, n int) error {
	policy, ok := app.Autoscale[t]
	if !ok {
		return nil
	}
	limits, least := fmt.Sprintf("--min %d", n), fmt.Sprintf("to keep at least %d", n)
	switch {
	case n > policy.Max:
		limits += fmt.Sprintf(" --max %d", n)
	case n == 0 && t == cluster.ProcessWeb:
		least = "to scale to zero when idle"
	case n == 0:
		limits, least = "--min 1", "to keep at least 1"
	}
	return cluster.Conflict("autoscaled", "%s was not scaled to %d", t, n).
		Because("it is autoscaled between %d and %d replicas", policy.Min, policy.Max).
		WithFixes(cluster.NewFix(least, "paas autoscale set %s %s -a %s", t, limits, app.Name),
			cluster.NewFix("to scale it manually", "paas autoscale off %s -a %s", t, app.Name))
}

// adoptPolicies applies the policies of the release that now serves. A type with a volume keeps its one replica
// regardless. It returns the result of adoptTraffic.
func adoptPolicies(b By, d *cluster.Draft, app *cluster.App) (trafficChange string) {
	s := d.State()
	r, err := s.Release(app.Name, app.Current)
	if err != nil {
		return ""
	}
	trafficChange = adoptTraffic(b, d, r, app)
	for t, p := range r.Processes { // each type once: order does not matter
		if p.Autoscale == nil || singleUser(s, app.Name, t, p.Autoscale.Max) != nil {
			continue
		}
		app.Autoscale, app.Formation = cluster.CloneConfig(app.Autoscale), cluster.CloneConfig(app.Formation)
		app.Autoscale[t] = *p.Autoscale
		policy := p.Autoscale.At(b.At)
		app.Formation[t] = policy.Clamp(app.Scaled(t))
	}
	return trafficChange
}
