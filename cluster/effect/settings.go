package effect

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"paas/cluster"
)

// compareSettings finds the settings that the app loses. Shared variables only follow their project, and the jobs of the
// source are code.
func (c appChange) compareSettings() {
	was, now := c.was.app, c.now.app
	removed := func(what string) { c.add(Removes, what, "removes %s from %s", what, c.name) }
	for _, key := range slices.Sorted(maps.Keys(was.Config)) {
		switch _, set := now.Config[key]; {
		case !set && was.Config[key].Shared == 0:
			removed("variable " + key)
		case set && c.resets(key):
			c.add(Resets, key, "replaces the value that a command has given %s in %s", key, c.name)
		}
	}
	for _, l := range c.lostLinks() {
		removed("the link to " + string(l.To))
	}
	for d := range c.Old.DomainsOf(c.name) {
		if c.New.LookupDomain(d.HostPath()) == nil {
			removed("domain " + d.HostPath())
		}
	}
	for _, p := range was.Ports {
		if !slices.ContainsFunc(now.Ports, p.SameName) {
			removed(p.Title())
		}
	}
	for _, t := range slices.Sorted(maps.Keys(was.Autoscale)) {
		if _, has := now.Autoscale[t]; !has {
			removed("the autoscaling of " + string(t))
		}
	}
	for _, t := range slices.Sorted(maps.Keys(c.was.release.Processes)) {
		if _, has := c.now.release.Processes[t]; !has && c.was.release.Processes[t].ManualJob() != nil {
			removed("job " + string(t))
		}
	}
}

// resets reports whether a file's value replaces one that a command has set, before or after the file stated the variable.
func (c appChange) resets(key string) bool {
	old, value := c.was.app.Config[key], c.now.app.Config[key]
	if value.Overrides || value.Shared != 0 || old.Shared != 0 || c.now.release.RollbackOf != 0 {
		return false
	}
	was, now := c.was.release.Declaration, c.now.release.Declaration
	_, isDefault := cmp.Or(c.was.release.Origin, &cluster.Origin{}).Defaults[key]
	return old.Overrides || was != nil && now != nil && !isDefault && !bytes.Equal(old.Box, value.Box) &&
		!slices.Contains(was.Keys, key) && slices.Contains(now.Keys, key)
}

// lostLinks returns the links that the app no longer has, except those that have ended with their target.
func (c appChange) lostLinks() (lost []cluster.Link) {
	for _, l := range c.was.app.Links {
		if _, has := c.now.app.LinkTo(l.To); !has && sideOf(c.New, l.To).exists {
			lost = append(lost, l)
		}
	}
	return lost
}
