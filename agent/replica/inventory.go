package replica

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
)

// Inventory keeps the list of this node's volumes for the leader. Listing them also updates their marks.
// It is safe for concurrent use.
type Inventory struct {
	// Offers returns the node's offers. It may be nil, and must be set before Run.
	Offers func(context.Context) []cluster.OfferStatus

	dirty   chan struct{} // capacity 1: list them again
	changed chan struct{} // capacity 1: the list has changed

	mu     sync.Mutex
	newest *mesh.VolumeReport // nil before the first list; guarded by mu
	sent   bool               // the current session has newest; guarded by mu
}

// NewInventory returns an empty Inventory.
func NewInventory() *Inventory {
	return &Inventory{dirty: make(chan struct{}, 1), changed: make(chan struct{}, 1)}
}

// Refresh makes Run list the volumes again. It does nothing if v is nil.
func (v *Inventory) Refresh() {
	if v != nil {
		wait.Notify(v.dirty)
	}
}

// Run lists the volumes regularly and when asked to, until ctx ends.
func (v *Inventory) Run(ctx context.Context, volumes engine.Volumes, log *slog.Logger) error {
	for warned := false; ; {
		var offers []cluster.OfferStatus
		if v.Offers != nil { // first, or a disk that returns meanwhile would seem to have lost its volumes
			offers = v.Offers(ctx)
		}
		limited, cancel := context.WithTimeout(ctx, pollInterval)
		held, err := volumes.ListVolumes(limited)
		cancel()
		delay := pollInterval
		switch {
		case held == nil: // the engine's watcher logs that it is down
			delay = time.Second
		case err != nil && !warned:
			log.Warn("volume marker not saved; a loss of the volume may go unnoticed", "err", err)
		}
		warned = held != nil && err != nil
		v.put(&mesh.VolumeReport{Held: held, Unknown: held == nil, Offers: offers})
		select {
		case <-ctx.Done():
			return nil
		case <-v.dirty:
		case <-time.After(delay):
		}
	}
}

// protectInterval is how soon a keeper that was stopped by hand, or could not start, is replaced.
const protectInterval = time.Minute

// Protect keeps the listed volumes from being pruned, until ctx ends. It does not run within Run, so that a hung disk
// cannot delay reports.
func (v *Inventory) Protect(ctx context.Context, custody engine.Custody, log *slog.Logger) error {
	for warned := false; custody != nil; {
		select {
		case <-ctx.Done():
			return nil
		case <-v.changed:
		case <-time.After(protectInterval):
		}
		limited, cancel := context.WithTimeout(ctx, protectInterval)
		err := custody.ProtectVolumes(limited)
		cancel()
		failed := err != nil && ctx.Err() == nil && !errors.Is(err, engine.ErrDown)
		if failed && !warned {
			log.Warn("volumes are not protected from docker system prune", "err", err)
		}
		warned = failed
	}
	return nil
}

func (v *Inventory) put(r *mesh.VolumeReport) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.newest == nil || v.newest.Unknown != r.Unknown || !slices.Equal(v.newest.Held, r.Held) || !slices.Equal(v.newest.Offers, r.Offers) {
		v.newest, v.sent = r, false
		wait.Notify(v.changed)
	}
}

// Take returns the list if the session does not have it yet, or nil.
func (v *Inventory) Take() *mesh.VolumeReport {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.sent {
		return nil
	}
	v.sent = true
	return v.newest
}

// Resend makes Take return the list again, for a new session.
func (v *Inventory) Resend() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.sent = false
}
