package wait

import "context"

// Lock is a mutex for which a caller can stop waiting. Create it with NewLock.
type Lock struct{ held chan struct{} }

// NewLock returns a Lock that is free.
func NewLock() Lock { return Lock{make(chan struct{}, 1)} }

// Acquire takes the lock, or returns the error of ctx if that ends first.
func (l Lock) Acquire(ctx context.Context) error {
	select {
	case l.held <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// TryAcquire takes the lock if it is free, and reports whether it did.
func (l Lock) TryAcquire() bool {
	select {
	case l.held <- struct{}{}:
		return true
	default:
		return false
	}
}

// Release frees the lock, which the caller must hold.
func (l Lock) Release() { <-l.held }

// Held reports whether any caller has the lock at this moment.
func (l Lock) Held() bool { return len(l.held) > 0 }
