package command

import (
	"cmp"
	"slices"

	"paas/cluster"
)

// SetTraffic replaces an app's traffic rules; nil removes them. It is refused if the rules have a user without a
// password.
type SetTraffic struct {
	By
	App   cluster.AppName
	Rules *cluster.TrafficRules `cbor:",omitempty"`
	// Expected holds the rules that the proposer read. If the app's rules have changed since, the command is refused, so
	// that the other change is not lost. If nil, any rules are replaced.
	Expected *cluster.TrafficRules `cbor:"Instead,omitempty"`
	// Claim has the allowlist, the denied entries, the sign-in and the LogAddress that the user has named. They become the
	// command's even if the file has set the same.
	Claim *cluster.TrafficRules `cbor:",omitempty"`
}

func (c SetTraffic) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if err := app.NoChild("the traffic rules were not changed"); err != nil {
		return Outcome{}, err
	}
	var was, now cluster.TrafficRules
	if app.Traffic != nil {
		was = *app.Traffic
	}
	if c.Rules != nil {
		now = *c.Rules
	}
	if c.Expected != nil && !was.Equal(*c.Expected) {
		return Outcome{}, cluster.Conflict("traffic_changed", "the traffic rules were not changed").
			Because("they were changed concurrently").WithHint("try again")
	}
	if err := now.Validate(); err != nil {
		return Outcome{}, err
	}
	if (now.User == "") != (now.PasswordHash == "") {
		return Outcome{}, cluster.Invalid("password", "the traffic rules were not changed").
			Because("basic auth requires both a user name and a password")
	}
	own := c.ownRules(d.State(), &app, was, now)
	if was.Equal(now) && cluster.SameTraffic(own, app.OwnTraffic) {
		return Outcome{}, errUnchanged
	}
	app.Traffic = nil
	if !now.Empty() {
		app.Traffic = &now
	}
	app.OwnTraffic = own
	d.PutApp(app)
	c.event(d, cluster.Event{Action: "traffic.set", App: c.App, Text: "requests: " + now.String(), Before: was.String(),
		After: now.String()})
	return Outcome{}, nil
}

// ownRules returns App.OwnTraffic after the app's rules have changed from was to now.
func (c SetTraffic) ownRules(s *cluster.State, app *cluster.App, was, now cluster.TrafficRules) *cluster.TrafficRules {
	switch {
	case app.OwnTraffic == nil:
		return nil
	case !s.Supports(cluster.LevelOrigins):
		return new(app.OwnTraffic.With(was, now))
	case c.Claim != nil: // as if the named rules were new
		was.SignIn = was.SignIn && !c.Claim.SignIn
		if len(c.Claim.Allow) > 0 {
			was.Allow = nil
		}
		for _, l := range cluster.Denylists() {
			*l.Entries(&was) = unclaimed(*l.Entries(&was), *l.Entries(c.Claim))
		}
		if c.Claim.LogAddress != cluster.LogFullAddress {
			was.LogAddress = cluster.LogFullAddress
		}
	}
	return new(app.OwnTraffic.AfterCommand(was, now))
}

func unclaimed(entries, claimed []string) []string {
	return slices.DeleteFunc(slices.Clone(entries), func(entry string) bool { return slices.Contains(claimed, entry) })
}

// adoptTraffic combines the rules of the release r that now serves with those that users have set by command. The draft must
// still have the app's record from before that release. Sign-in stays on if it leaves the file. It returns a description
// of the change, or "".
func adoptTraffic(b By, d *cluster.Draft, r *cluster.Release, app *cluster.App) string {
	s, file := d.State(), r.Processes[cluster.ProcessWeb].Traffic
	was, own := *cmp.Or(app.Traffic, &cluster.TrafficRules{}), s.CommandTraffic(s.LookupApp(app.Name))
	now := own.WithFile(file)
	if file != nil && !s.Supports(cluster.LevelOrigins) { // older servers replace all rules
		now, own.SignIn, own.Except = *file, false, nil
	}
	own.User, own.PasswordHash, app.OwnTraffic = "", "", &own
	if file == nil {
		app.OwnTraffic = nil
	}
	now.User, now.PasswordHash = was.User, was.PasswordHash
	if !now.SignIn {
		now.SignIn, now.Except = was.SignIn, was.Except
	}
	app.Traffic = nil
	if !now.Empty() {
		app.Traffic = &now
	}
	text := now.Since(was, describeFileRules(d, r))
	if text != "" {
		b.event(d, cluster.Event{Action: "traffic.set", App: app.Name, Target: r.Version.String(), Text: text,
			Before: was.String(), After: now.String()})
	}
	return text
}

// describeFileRules returns the words with which an event names the file that a release has its traffic rules from.
func describeFileRules(d *cluster.Draft, r *cluster.Release) string {
	compose := r.Declaration != nil && d.State().Supports(cluster.LevelOrigins) // older servers name paas.toml
	switch stated := r.Processes[cluster.ProcessWeb].Traffic != nil; {
	case stated && compose:
		return "rules of the Compose file"
	case stated:
		return "rules of paas.toml"
	case compose:
		return r.Version.String() + " has no traffic rules in the Compose file"
	}
	return sentence(d, "traffic.set/no-rules", r.Version)
}

// SetMaintenance turns an app's maintenance mode on or off. Page is a custom page, or "" for the routers' default.
type SetMaintenance struct {
	By
	App  cluster.AppName
	On   bool
	Page string
}

func (c SetMaintenance) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	was := app.Maintenance
	if !c.On {
		if was == nil {
			return Outcome{}, errUnchanged
		}
		app.Maintenance = nil
		d.PutApp(app)
		c.record(d, cluster.Event{Action: "maintenance.ended", App: c.App})
		return Outcome{}, nil
	}
	if c.Page != "" {
		if err := cluster.ValidatePage(c.Page); err != nil {
			return Outcome{}, err
		}
	}
	e := cluster.Event{Action: "maintenance.began", App: c.App}
	now := cluster.Maintenance{Since: c.At, By: c.Actor, Page: c.Page, Own: c.Page != ""}
	if was != nil {
		if was.Page == c.Page {
			return Outcome{}, errUnchanged
		}
		now.Since, now.By = was.Since, was.By
		e = cluster.Event{Action: "maintenance.page", App: c.App}
	}
	app.Maintenance = &now
	d.PutApp(app)
	c.record(d, e)
	return Outcome{}, nil
}
