package command

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"

	"paas/cluster"
)

// SetPorts replaces the public TCP ports of an app or a database. It refuses ports that are reserved, or that another
// app or a node uses. Ports can always be closed; opening or changing one needs all nodes at LevelProjects.
type SetPorts struct {
	By
	App   cluster.AppName
	Ports []cluster.PublicPort
	// Only limits the change to one public port. The app's others stay, and Ports has that port or is empty.
	Only int `cbor:",omitempty"`
}

func (c SetPorts) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	ports := c.Ports
	if c.Only != 0 {
		others := slices.DeleteFunc(slices.Clone(app.Ports), func(p cluster.PublicPort) bool { return p.Public == c.Only })
		ports = append(others, c.Ports...)
	}
	if ports, err = cluster.NormalizePorts(ports); err != nil {
		return Outcome{}, err
	}
	if cluster.SamePorts(app.Ports, ports) {
		return Outcome{}, errUnchanged
	}
	for _, p := range ports {
		if slices.ContainsFunc(app.Ports, p.Equal) {
			continue
		}
		if err := checkPublicPort(d.State(), &app, p); err != nil {
			return Outcome{}, err
		}
		c.event(d, cluster.Event{Action: "port.opened", App: c.App, Target: strconv.Itoa(p.Public),
			Text: fmt.Sprintf("TCP port %d forwards to port %d of %s, for %s", p.Public, p.Target, c.App, list(p.Allow))})
	}
	for _, p := range app.Ports {
		if !slices.ContainsFunc(ports, func(q cluster.PublicPort) bool { return q.Public == p.Public }) {
			c.event(d, cluster.Event{Action: "port.closed", App: c.App, Target: strconv.Itoa(p.Public),
				Text: fmt.Sprintf("TCP port %d of %s closed", p.Public, c.App)})
		}
	}
	app.Ports = ports
	d.PutApp(app)
	return Outcome{}, nil
}

// checkPublicPort returns an error unless app may open p.
func checkPublicPort(s *cluster.State, app *cluster.App, p cluster.PublicPort) error {
	refusal := fmt.Sprintf("port %d cannot be opened", p.Public)
	if err := cmp.Or(app.NoChild(refusal), s.RequireProjects(cluster.Conflict("upgrade", "%s yet", refusal))); err != nil {
		return err
	}
	if u := app.Upgrade; u != nil && !u.Serves {
		return app.NoUpgrade(refusal)
	}
	if db := app.Service; db != nil && p.Target != db.Port {
		return cluster.Invalid("port", "%s", refusal).
			Because("database %s listens on port %d, not %d", app.Name, db.Port, p.Target).
			WithHint(fmt.Sprintf("use %d:%d", p.Public, db.Port))
	}
	for n := range s.Nodes() {
		if _, port, _ := net.SplitHostPort(n.Address); port == strconv.Itoa(p.Public) {
			return cluster.PortRefused(p, "paas needs it for traffic between nodes")
		}
	}
	for other := range s.Apps() {
		if other.Name != app.Name && !other.Destroying &&
			slices.ContainsFunc(other.Ports, func(q cluster.PublicPort) bool { return q.Public == p.Public }) {
			return cluster.Conflict("port_taken", "%s", refusal).Because("it belongs to %s", other.Name).
				WithHint(fmt.Sprintf("choose another public port, or close it first: paas ports close %d -a %s", p.Public, other.Name))
		}
	}
	return nil
}
