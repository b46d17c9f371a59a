package agent

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"
	"go.etcd.io/bbolt"
	bbolterrors "go.etcd.io/bbolt/errors"

	"paas/agent/images"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/internal/wait"
)

// memory is what the agent must know without any server: what it was last told,
// and what it last saw. Everything in it is sealed, for assignments hold
// environments; its key lies beside it, 0600, as the node's own key does.
type memory struct {
	db     *bbolt.DB
	sealer *identity.Sealer
	encode cbor.EncMode
	failed chan struct{} // capacity 1; signaled when values remain unsaved

	mu      sync.Mutex
	unsaved map[recordKey]*pendingWrite // guarded by mu
}

type recordKey struct{ bucket, key string }

// pendingWrite is the latest change to a record that is not on disk yet.
type pendingWrite struct {
	data []byte // nil deletes the record
}

var (
	bucketTold     = []byte("told")     // what a server said last: the keys below
	bucketObserved = []byte("observed") // by allocation
	keyAssignments = []byte("assignments")
	keyFloating    = []byte("floating")
	keyRegistry    = []byte("registry")
	keyRoster      = []byte("roster")
	keySpares      = []byte("spares")
)

const (
	memoryFile = "agent.db"
	memoryKey  = "agent.key"
	// memoryLock is how long to wait for another agent on the same directory.
	memoryLock = 2 * time.Second
	// saveRetryDelay is the delay after a failed write.
	saveRetryDelay = 5 * time.Second
)

// openMemory opens or makes the files in dir. A database that is not one is put
// aside: all that is in it can be learned again.
func openMemory(dir string) (*memory, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create agent directory: %w", err)
	}
	key, err := identity.LoadOrCreateSealKey(filepath.Join(dir, memoryKey))
	if err != nil {
		return nil, err
	}
	sealer, err := identity.NewSealer(key)
	if err != nil {
		return nil, err
	}
	// The default encoding of times drops what is below a second.
	encode, err := cbor.EncOptions{Time: cbor.TimeRFC3339NanoUTC}.EncMode()
	if err != nil {
		return nil, fmt.Errorf("configure agent state: %w", err)
	}
	path := filepath.Join(dir, memoryFile)
	db, err := openIntact(path)
	if err != nil && !errors.Is(err, bbolterrors.ErrTimeout) && !errors.Is(err, fs.ErrPermission) {
		if err := os.Rename(path, path+".broken"); err != nil {
			return nil, fmt.Errorf("move corrupt agent state aside: %w", err)
		}
		db, err = openIntact(path)
	}
	if err != nil {
		return nil, fmt.Errorf("open agent state %s: %w", path, err)
	}
	return &memory{
		db: db, sealer: sealer, encode: encode, failed: make(chan struct{}, 1), unsaved: map[recordKey]*pendingWrite{},
	}, nil
}

// openIntact opens the database and reads all of it: bbolt panics at a damaged page
// whenever it comes to one, and that must be here. After such a panic the file stays
// open, which costs a descriptor until the process ends.
func openIntact(path string) (db *bbolt.DB, err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // a page may say that it goes on outside of the file
	defer func() {
		if p := recover(); p != nil {
			db, err = nil, fmt.Errorf("damaged: %v", p)
		}
	}()
	db, err = bbolt.Open(path, 0o600, &bbolt.Options{Timeout: memoryLock})
	if err != nil {
		return nil, err
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		for _, name := range [][]byte{bucketTold, bucketObserved} {
			b, err := tx.CreateBucketIfNotExists(name)
			if err != nil {
				return err
			}
			if err := b.ForEach(func(_, v []byte) error { _ = bytes.Clone(v); return nil }); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("prepare agent state: %w", err), db.Close())
	}
	return db, nil
}

// close retries failed writes a last time, and closes the file.
func (m *memory) close() error { return errors.Join(m.flush(), m.db.Close()) }

// assignments is the set last saved; nil if none ever was.
func (m *memory) assignments() (*mesh.AssignmentSet, error) {
	return load[mesh.AssignmentSet](m, keyAssignments)
}

func (m *memory) saveAssignments(set *mesh.AssignmentSet) error {
	return m.put(bucketTold, keyAssignments, set)
}

// registry is where the host's mirror of images listens; nil if it has none yet.
// Images in the engine are named after it.
func (m *memory) registry() (*cluster.RegistryEndpoint, error) {
	return load[cluster.RegistryEndpoint](m, keyRegistry)
}

func (m *memory) saveRegistry(e cluster.RegistryEndpoint) error {
	return m.put(bucketTold, keyRegistry, e)
}

// roster is who belonged to the cluster last; nil if that was never said.
func (m *memory) roster() (*cluster.Roster, error) {
	return load[cluster.Roster](m, keyRoster)
}

func (m *memory) saveRoster(r *cluster.Roster) error { return m.put(bucketTold, keyRoster, r) }

// floating returns the setting floating-address, or "" if none was saved.
func (m *memory) floating() (addresses string, err error) {
	_, err = m.told(keyFloating, &addresses)
	return addresses, err
}

func (m *memory) saveFloating(addresses string) error {
	return m.put(bucketTold, keyFloating, addresses)
}

// spared is what was known of images that nothing uses; nothing if none ever was.
func (m *memory) spared() (s images.Unused, err error) {
	_, err = m.told(keySpares, &s)
	return s, err
}

func (m *memory) saveSpares(s images.Unused) error { return m.put(bucketTold, keySpares, s) }

// load returns the value that was saved under key, or nil if there is none.
func load[T any](m *memory, key []byte) (*T, error) {
	v := new(T)
	if ok, err := m.told(key, v); !ok {
		return nil, err
	}
	return v, nil
}

// told reads back what a server said; false if it never did, or with an error.
func (m *memory) told(key []byte, v any) (ok bool, err error) {
	err = m.db.View(func(tx *bbolt.Tx) error {
		data := tx.Bucket(bucketTold).Get(key)
		ok = data != nil
		if !ok {
			return nil
		}
		return m.open(data, purpose(bucketTold), v)
	})
	if err != nil {
		return false, fmt.Errorf("read last %s: %w", key, err)
	}
	return ok, nil
}

// observed is everything last saved of allocations. What cannot be read is left
// out: the engine knows it better.
func (m *memory) observed() ([]mesh.Observed, error) {
	var out []mesh.Observed
	err := m.db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket(bucketObserved).ForEach(func(_, data []byte) error {
			var o mesh.Observed
			if m.open(data, purpose(bucketObserved), &o) == nil {
				out = append(out, o)
			}
			return nil
		})
	})
	if err != nil {
		return nil, fmt.Errorf("read last observations: %w", err)
	}
	return out, nil
}

func (m *memory) saveObserved(o mesh.Observed) error {
	return m.put(bucketObserved, []byte(o.ID), o)
}

func (m *memory) forget(id cluster.AllocationID) error {
	return m.write(m.db.Update, m.enqueue(bucketObserved, []byte(id), nil))
}

// put seals v into a bucket.
func (m *memory) put(bucket, key []byte, v any) error {
	plain, err := m.encode.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode agent state: %w", err)
	}
	sealed, err := m.sealer.Seal(plain, purpose(bucket))
	if err != nil {
		return err
	}
	data, err := m.encode.Marshal(sealed)
	if err != nil {
		return fmt.Errorf("encode agent state: %w", err)
	}
	commit := m.db.Update // Batch would delay new assignments by 10 ms
	if bytes.Equal(bucket, bucketObserved) {
		commit = m.db.Batch // replicas that start together share an fsync
	}
	return m.write(commit, m.enqueue(bucket, key, data))
}

// enqueue replaces the pending write of a record.
func (m *memory) enqueue(bucket, key, data []byte) recordKey {
	k := recordKey{string(bucket), string(key)}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unsaved[k] = &pendingWrite{data}
	return k
}

// write commits the pending writes of some records in one transaction. After a failure, they stay pending.
func (m *memory) write(commit func(func(*bbolt.Tx) error) error, keys ...recordKey) error {
	if len(keys) == 0 {
		return nil
	}
	written := map[recordKey]*pendingWrite{}
	err := commit(func(tx *bbolt.Tx) (err error) {
		// Look them up inside the transaction, so that a retry never overwrites a newer value.
		m.mu.Lock()
		defer m.mu.Unlock()
		for _, k := range keys {
			w, bucket := m.unsaved[k], tx.Bucket([]byte(k.bucket))
			switch written[k] = w; {
			case w == nil: // another call has committed it
			case w.data == nil:
				err = cmp.Or(err, bucket.Delete([]byte(k.key)))
			default:
				err = cmp.Or(err, bucket.Put([]byte(k.key), w.data))
			}
		}
		return err
	})
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		wait.Notify(m.failed)
		return err
	}
	maps.DeleteFunc(m.unsaved, func(k recordKey, w *pendingWrite) bool { return written[k] == w })
	return nil
}

// flush commits all pending writes atomically.
func (m *memory) flush() error {
	m.mu.Lock()
	keys := slices.Collect(maps.Keys(m.unsaved))
	m.mu.Unlock()
	return m.write(m.db.Update, keys...)
}

// retryWrites repeats failed writes until ctx ends. Servers send only changes, so without it a node
// whose disk was full during a deploy would start the previous release after a reboot, and would
// forget the results of jobs that it has not reported yet. Both still happen if it stops before a write succeeds.
func (m *memory) retryWrites(ctx context.Context, log *slog.Logger) {
	for ctx.Err() == nil {
		select {
		case <-m.failed:
			if wait.Sleep(ctx, saveRetryDelay) == nil && m.flush() == nil {
				log.Info("saved the pending agent state")
			}
		case <-ctx.Done():
		}
	}
}

// purpose binds what is sealed to its bucket.
func purpose(bucket []byte) string { return "agent/" + string(bucket) }

// open reads back what put wrote.
func (m *memory) open(data []byte, purpose string, v any) error {
	var sealed cluster.Secret
	if err := cbor.Unmarshal(data, &sealed); err != nil {
		return err
	}
	plain, err := m.sealer.Open(sealed, purpose)
	if err != nil {
		return err
	}
	return cbor.Unmarshal(plain, v)
}
