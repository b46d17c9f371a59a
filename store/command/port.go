package command

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"

	"paas/cluster"
)

// SetPorts replaces the public ports of an app or a database. It refuses ports that are reserved, or that another
// app or a node uses. Ports can always be closed; opening or changing one needs all nodes at LevelProjects.
type SetPorts struct {
	By
	App   cluster.AppName
	Ports []cluster.PublicPort
	// Only limits the change to one public port. The app's others stay, and Ports has that port or is empty.
	Only int `cbor:",omitempty"`
	// OnlyUDP is set if Only is a UDP port.
	OnlyUDP bool `cbor:",omitempty"`
}

func (c SetPorts) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	ports := c.Ports
	if c.Only != 0 {
		others := slices.DeleteFunc(slices.Clone(app.Ports), cluster.PublicPort{Public: c.Only, UDP: c.OnlyUDP}.SameName)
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
		c.event(d, cluster.Event{Action: "port.opened", App: c.App, Target: p.Name(),
			Text: fmt.Sprintf("%s forwards to port %d of %s, for %s", p.Title(), p.Target, c.App, list(p.Allow))})
	}
	for _, p := range app.Ports {
		if !slices.ContainsFunc(ports, p.SameName) {
			c.event(d, cluster.Event{Action: "port.closed", App: c.App, Target: p.Name(),
				Text: fmt.Sprintf("%s of %s closed", p.Title(), c.App)})
		}
	}
	app.Ports = ports
	d.PutApp(app)
	return Outcome{}, nil
}

// checkPublicPort returns an error unless app may open p.
func checkPublicPort(s *cluster.State, app *cluster.App, p cluster.PublicPort) error {
	refusal := fmt.Sprintf("port %s cannot be opened", p.Name())
	if err := cmp.Or(app.NoChild(refusal), s.RequireProjects(cluster.Conflict("upgrade", "%s yet", refusal))); err != nil {
		return err
	}
	if u := app.Upgrade; u != nil && !u.Serves {
		return app.NoUpgrade(refusal)
	}
	if db := app.Service; db != nil && (p.UDP || p.Target != db.Port) {
		return cluster.Invalid("port", "%s", refusal).
			Because("database %s listens on port %d/tcp, not %d/%s", app.Name, db.Port, p.Target, p.Protocol()).
			WithHint(fmt.Sprintf("use %d:%d", p.Public, db.Port))
	}
	for n := range s.Nodes() {
		if p.UDP && n.Apps && !n.Supports(cluster.LevelRouting) {
			return cluster.Conflict("upgrade", "%s yet", refusal).
				Because("node %s runs version %s, which does not forward UDP", n.Name, n.Version).WithFix("upgrade it", "paas cluster upgrade")
		}
		if _, port, _ := net.SplitHostPort(n.Address); port == strconv.Itoa(p.Public) {
			return cluster.PortRefused(p, "paas needs it for traffic between nodes")
		}
	}
	for other := range s.Apps() {
		if other.Name != app.Name && !other.Destroying &&
			slices.ContainsFunc(other.Ports, p.SameName) {
			return cluster.Conflict("port_taken", "%s", refusal).Because("it belongs to %s", other.Name).
				WithFix("choose another public port, or close it first", "paas ports close %s -a %s", p.Name(), other.Name)
		}
	}
	return nil
}
