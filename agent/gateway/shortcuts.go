package gateway

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
)

// shortcutRetryTime is the delay after the firewall has refused shortcuts.
const shortcutRetryTime = 10 * time.Second

// shortcuts tracks the shortcuts in the firewall. An address may pass to another container during a start, so there are
// no shortcuts while a start is in progress.
type shortcuts struct {
	mu        sync.Mutex
	set       []engine.Shortcut
	known     bool                  // false while the firewall may have others: an earlier agent's, or after an error
	used      bool                  // this agent has set some
	failedAt  time.Time             // of the last update, if that has failed
	starting  int                   // starts in progress
	addresses map[string]netip.Addr // by container; nil after a start
}

// suspendShortcuts removes all shortcuts until resume is called.
func (g *Gateway) suspendShortcuts() (resume func(), err error) {
	s := &g.shortcuts
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.set) > 0 || !s.known {
		if err := g.config.Shortcut(nil); err != nil && s.used { // a host without a firewall has none
			return nil, err
		}
	}
	s.set, s.known, s.failedAt = nil, true, time.Time{}
	s.starting++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.starting--
		s.addresses = nil
		wait.Notify(g.started)
	}, nil
}

// renewShortcuts gives each container of this host a shortcut to each of its databases here. Databases with
// a standby get none, because the carrier has to hold their responses after a pause.
func (g *Gateway) renewShortcuts(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, hostTime)
	defer cancel()
	s := &g.shortcuts
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.starting > 0 || ctx.Err() != nil {
		return
	}
	var wanted []engine.Shortcut
	for container, caller := range g.linkedContainers() {
		for _, l := range caller.Links {
			call := newCall(&caller, l, cluster.LinkedWebPort)
			call.Exact = false // the shortcut leads to the port of the database
			if !g.isLocalService(l) || g.isFenced(call) {
				continue
			}
			if s.addresses == nil {
				s.addresses, _ = g.config.Network.Addresses(ctx) // without them the gateway takes the connections
			}
			for a, to := range g.replicasFor(ctx, call) {
				if from, ok := s.addresses[container]; ok && from != to.Addr() && s.addresses[g.config.Container(a)] == to.Addr() {
					wanted = append(wanted, engine.Shortcut{From: from, Link: l.Address(), To: to})
				}
			}
		}
	}
	slices.SortFunc(wanted, func(a, b engine.Shortcut) int { return cmp.Or(a.From.Compare(b.From), a.Link.Compare(b.Link)) })
	retry := !s.failedAt.IsZero() && time.Since(s.failedAt) >= shortcutRetryTime
	if slices.Equal(wanted, s.set) && !retry {
		return
	}
	err := g.config.Shortcut(wanted)
	if err != nil && s.failedAt.IsZero() {
		g.config.Logger.Warn("shortcuts to databases were not set", "err", err)
	}
	s.set, s.known, s.used, s.failedAt = wanted, err == nil, true, time.Time{}
	if err != nil {
		s.failedAt = time.Now()
	}
}

func (g *Gateway) isLocalService(l mesh.Link) bool {
	return l.Service && len(l.Hosts) == 1 && l.Hosts[0].Node == g.config.Node
}

// linkedContainers returns the assignments of the containers that have links, by container.
func (g *Gateway) linkedContainers() map[string]mesh.Assignment {
	g.callers.mu.Lock()
	all := maps.Clone(g.callers.oneOffs)
	g.callers.mu.Unlock()
	for _, a := range g.config.Assignments() {
		if len(a.Links) > 0 {
			all[g.config.Container(a.ID)] = a
		}
	}
	return all
}
