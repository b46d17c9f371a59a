package command

import (
	"time"

	"paas/cluster"
)

const (
	// maxFileBytes bounds an entry of the certificate storage: chains and keys have
	// a few KiB.
	maxFileBytes = 1 << 20
	// maxLockTTL limits the time for which a dead holder can block others.
	maxLockTTL = 10 * time.Minute
)

// The certificate storage creates no audit events. Routers own it, and its locks change every few seconds while a
// certificate is ordered.

// PutFile writes an entry of the certificate storage.
type PutFile struct {
	By
	Key   string
	Value cluster.Secret
}

func (c PutFile) apply(d *cluster.Draft) (Outcome, error) {
	if err := cluster.ValidateFileKey(c.Key); err != nil {
		return Outcome{}, err
	}
	if len(c.Value.Box) == 0 || len(c.Value.Box) > maxFileBytes {
		return Outcome{}, cluster.Invalid("file", "file %s is too large: %d bytes", c.Key, len(c.Value.Box)).
			Because("the limit is %d", maxFileBytes)
	}
	d.PutFile(cluster.File{Key: c.Key, Value: c.Value, ModifiedAt: c.At})
	return Outcome{}, nil
}

// DeleteFile removes an entry and everything below it.
type DeleteFile struct {
	By
	Key string
}

func (c DeleteFile) apply(d *cluster.Draft) (Outcome, error) {
	if err := cluster.ValidateFileKey(c.Key); err != nil {
		return Outcome{}, err
	}
	s, found := d.State(), false
	if _, ok := s.File(c.Key); ok {
		d.RemoveFile(c.Key)
		found = true
	}
	for f := range s.Files(c.Key + "/") {
		d.RemoveFile(f.Key)
		found = true
	}
	if !found {
		return Outcome{}, errUnchanged
	}
	return Outcome{}, nil
}

// AcquireLock takes or renews a lease until At+TTL. It is refused with KindConflict while another holder's lease is
// valid.
type AcquireLock struct {
	By
	Name   string
	Holder string
	TTL    time.Duration
}

func (c AcquireLock) apply(d *cluster.Draft) (Outcome, error) {
	if err := cluster.ValidateFileKey(c.Name); err != nil {
		return Outcome{}, err
	}
	if err := cluster.ValidateLine("holder", c.Holder); err != nil {
		return Outcome{}, err
	}
	if c.TTL <= 0 || c.TTL > maxLockTTL {
		return Outcome{}, cluster.Invalid("ttl", "lock %s cannot be held for %s", c.Name, c.TTL).Because("the limit is %s", maxLockTTL)
	}
	s := d.State()
	if l, ok := s.Lock(c.Name); ok && l.Holder != c.Holder && l.ExpiresAt.After(c.At) {
		return Outcome{}, cluster.Conflict("lock_held", "lock %s is held", c.Name).
			Because("%s holds it until %s", l.Holder, l.ExpiresAt.Format(time.RFC3339))
	}
	for l := range s.Locks() { // nothing else removes the leases of dead holders
		if !l.ExpiresAt.After(c.At) {
			d.RemoveLock(l.Name)
		}
	}
	d.PutLock(cluster.Lock{Name: c.Name, Holder: c.Holder, ExpiresAt: c.At.Add(c.TTL)})
	return Outcome{}, nil
}

// ReleaseLock releases a lease. Not holding it is not an error.
type ReleaseLock struct {
	By
	Name   string
	Holder string
}

func (c ReleaseLock) apply(d *cluster.Draft) (Outcome, error) {
	l, ok := d.State().Lock(c.Name)
	if !ok || l.Holder != c.Holder {
		return Outcome{}, errUnchanged
	}
	d.RemoveLock(c.Name)
	return Outcome{}, nil
}
