package effect

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
	"paas/cluster/urlpath"
)

// compareAccess finds the clients that can newly reach the app. A further domain admits no client
// that could not use the default one.
func (c appChange) compareAccess() {
	for _, p := range c.now.app.Ports {
		same := func(old cluster.PublicPort) bool {
			return old.SameName(p) && old.Target == p.Target && cluster.PrefixesCover(old.Allow, p.Allow)
		}
		if !slices.ContainsFunc(c.was.app.Ports, same) {
			c.add(Opens, "port "+p.Name(), "opens %s of %s to %s", p.Title(), c.name, strings.Join(p.Allow, ", "))
		}
	}
	if c.now.private() {
		return
	}
	exposure := "public"
	if by := Restrictions(c.now.app.Traffic); by != "" {
		exposure = "reachable behind " + by
	}
	if c.was.private() {
		c.add(Opens, "web", "makes %s %s", c.name, exposure)
	}
	if c.was.app.Traffic != nil {
		c.compareRules(c.was.app.Traffic, cmp.Or(c.now.app.Traffic, &cluster.TrafficRules{}))
	}
	if c.was.app.Current == 0 {
		c.compareSiblings()
		return
	}
	routed := append(c.was.routedPorts(), c.was.release.Processes[cluster.ProcessWeb].Port)
	for _, port := range c.now.routedPorts() {
		if !slices.Contains(routed, port) {
			c.add(Opens, "web port "+strconv.Itoa(port), "makes port %d of %s %s", port, c.name, exposure)
		}
	}
}

// compareSiblings finds a new service that shows everyone the database of one that a command has closed, as happens when a
// file renames that service. Any other new app is meant to be public.
func (c appChange) compareSiblings() {
	if c.now.app.Project == nil || c.now.release.Declaration == nil || closes(cmp.Or(c.now.app.Traffic, &cluster.TrafficRules{})) {
		return
	}
	own := c.databasesOf(c.now)
	for _, other := range c.New.MembersInOrder(c.now.app.Project.Name) {
		if !closes(new(c.New.CommandTraffic(other))) {
			continue
		}
		for _, data := range c.databasesOf(sideOf(c.New, other.Name)) {
			if data.Name != "" && own.has(data) {
				c.add(Opens, "web", "makes %s public, with the database of the restricted %s", c.name, other.Name)
			}
		}
	}
}

func closes(t *cluster.TrafficRules) bool { return t.SignIn || t.User != "" || len(t.Allow) > 0 }

// Restrictions names the rules that keep the public from an app, as in "an allowlist and a password". It returns "" if there
// are none. t may be nil. An allowlist that admits all of IPv4 or IPv6 is no restriction.
func Restrictions(t *cluster.TrafficRules) string {
	if t == nil {
		return ""
	}
	var all []string
	covers := func(prefix string) bool { return cluster.PrefixesCover(t.Allow, []string{prefix}) }
	if len(t.Allow) > 0 && !covers("0.0.0.0/0") && !covers("::/0") {
		all = append(all, "an allowlist")
	}
	if t.User != "" {
		all = append(all, "a password")
	}
	if t.SignIn && len(t.Except) > 0 {
		all = append(all, fmt.Sprintf("sign-in (except %.200s)", strings.Join(t.Except, ", ")))
	} else if t.SignIn {
		all = append(all, "sign-in")
	}
	return strings.Join(all, " and ")
}

// private reports whether a Compose file keeps the service from the routers.
func (s side) private() bool {
	return s.release.Declaration != nil && s.release.Declaration.Type() != cluster.ProcessWeb
}

// routedPorts returns the container ports that the app's domains name.
func (s side) routedPorts() (ports []int) {
	for d := range s.state.DomainsOf(s.app.Name) {
		if d.Port != 0 {
			ports = append(ports, d.Port)
		}
	}
	return ports
}

func (c appChange) compareRules(was, now *cluster.TrafficRules) {
	switch {
	case len(was.Allow) == 0:
	case len(now.Allow) == 0:
		c.add(Opens, "allow", "removes the allowlist of %s", c.name)
	case !cluster.PrefixesCover(was.Allow, now.Allow):
		c.add(Opens, "allow", "widens the allowlist of %s to %.200s", c.name, strings.Join(now.Allow, ", "))
	}
	for _, list := range now.Lifted(was) {
		c.add(Opens, list.Name, "%s that %s has denied", list.Effect, c.name)
	}
	if was.User != "" && now.User == "" {
		c.add(Opens, "basic auth", "removes the password of %s", c.name)
	}
	if was.SignIn && !now.SignIn {
		c.add(Opens, "sign-in", "turns off sign-in for %s", c.name)
	}
	for _, path := range now.Except {
		if was.SignIn && !slices.ContainsFunc(was.Except, func(old string) bool { return urlpath.HasPrefix(path, old) }) {
			c.add(Opens, path, "serves %s of %s without sign-in", path, c.name)
		}
	}
}
