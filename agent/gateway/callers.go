package gateway

import (
	"context"
	"fmt"
	"net/netip"
	"sync"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
)

// callers caches which container has which address. Docker reassigns an address only when a container starts, so each
// start clears the cache.
type callers struct {
	mu        sync.Mutex
	known     map[netip.Addr]engine.Container
	starting  int                            // starts in progress
	changes   uint64                         // counts the beginnings and ends of starts
	oneOffs   map[string]mesh.Assignment     // of one-off commands with links, by container
	occupants map[netip.Addr]func() occupant // see occupantOf
}

// caller returns the assignment of the container at an address.
func (g *Gateway) caller(ctx context.Context, from netip.Addr) (mesh.Assignment, error) {
	container, err := g.containerAt(ctx, from)
	if err != nil {
		return mesh.Assignment{}, err
	}
	return g.assignmentOf(container.ID, container.Allocation), nil
}

// containerAt returns the container that has an address.
func (g *Gateway) containerAt(ctx context.Context, from netip.Addr) (engine.Container, error) {
	c := &g.callers
	c.mu.Lock()
	container, known := c.known[from]
	before := c.changes
	c.mu.Unlock()
	if !known {
		var err error
		if container, err = g.config.Network.At(ctx, from); err != nil {
			return engine.Container{}, fmt.Errorf("find the container at %s: %w", from, err)
		}
	}
	c.mu.Lock()
	if c.starting == 0 && c.changes == before {
		c.known[from] = container
	}
	c.mu.Unlock()
	return container, nil
}

// assignmentOf returns the assignment of a replica or a one-off command, or the zero value.
func (g *Gateway) assignmentOf(container string, allocation cluster.AllocationID) mesh.Assignment {
	for _, a := range g.config.Assignments() {
		if a.ID == allocation {
			return a
		}
	}
	g.callers.mu.Lock()
	defer g.callers.mu.Unlock()
	return g.callers.oneOffs[container]
}

// noteStarts counts starts that begin (1) or end (-1).
func (c *callers) noteStarts(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.starting += n
	c.changes++
	clear(c.known)
	clear(c.occupants)
}

// Watch wraps containers so that the gateway learns of their creation, start and removal. All containers of the host
// must be managed through the result.
func (g *Gateway) Watch(containers engine.Containers) engine.Containers {
	return watchedContainers{containers, g}
}

type watchedContainers struct {
	engine.Containers
	g *Gateway
}

// Create opens the gateway before it creates a container with links.
func (w watchedContainers) Create(ctx context.Context, s engine.Spec) (string, error) {
	if len(s.Assignment.Links) == 0 {
		return w.Containers.Create(ctx, s)
	}
	if err := w.g.Open(ctx); err != nil {
		if links := s.Assignment.Links; len(links) == 1 && links[0].Number == cluster.OwnLink(links[0].To).Number {
			return w.Containers.Create(ctx, s) // a project of one service also runs without root; Run logs the error
		}
		return "", err
	}
	s.Resolvers = w.g.containerResolvers()
	id, err := w.Containers.Create(ctx, s)
	if err == nil && s.OneOff != nil {
		w.g.callers.mu.Lock()
		defer w.g.callers.mu.Unlock()
		w.g.callers.oneOffs[id] = s.Assignment
	}
	return id, err
}

// Start invalidates all cached addresses and suspends the shortcuts.
func (w watchedContainers) Start(ctx context.Context, id string) error {
	resume, err := w.g.suspendShortcuts()
	if err != nil {
		return fmt.Errorf("remove link shortcuts: %w", err)
	}
	defer resume()
	w.g.callers.noteStarts(1)
	defer w.g.callers.noteStarts(-1)
	return w.Containers.Start(ctx, id)
}

// Remove forgets a one-off command.
func (w watchedContainers) Remove(ctx context.Context, id string) error {
	w.g.callers.mu.Lock()
	delete(w.g.callers.oneOffs, id)
	w.g.callers.mu.Unlock()
	return w.Containers.Remove(ctx, id)
}
