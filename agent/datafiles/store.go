package datafiles

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/atomicfile"
)

const (
	// saveTime limits the search for data and its copy, which delay a rollout. Files that move into a volume have no limit.
	saveTime = time.Minute
	// recordFile describes the copy in its directory. It is written last.
	recordFile = "copy.json"
)

// Store has the saved copies of one node, each in a directory with a tar for each path. It is safe for concurrent use, and
// a nil Store saves nothing.
type Store struct {
	dir    string
	layers engine.Layers
	log    *slog.Logger

	mu sync.Mutex // held while records are changed or removed
}

// record is the content of recordFile.
type record struct {
	cluster.SavedCopy
	App cluster.AppID `json:"app"`
	// Pinned is set while files of the copy wait to be moved into a volume. It is not removed then.
	Pinned bool `json:"pinned,omitempty"`
}

// New returns a Store that creates dir when it is needed.
func New(dir string, layers engine.Layers, log *slog.Logger) *Store {
	return &Store{dir: dir, layers: layers, log: log}
}

// Find returns the data files of a's container that would be lost with it.
func (s *Store) Find(ctx context.Context, a mesh.Assignment, container string) ([]cluster.DataFile, error) {
	changes, err := s.layers.Changes(ctx, container, isScratch)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(a.Mounts, func(m cluster.Mount) bool { return m.Path == cluster.KeptDir }) {
		changes = slices.DeleteFunc(changes, func(c engine.Change) bool { // the engine writes those back
			return slices.ContainsFunc(a.Kept, func(k cluster.KeptPath) bool { return cluster.WithinPath(withoutJournalSuffix(c.Path), k.Path) })
		})
	}
	return Classify(changes), nil
}

// Save copies the data of a's stopped container. It fails only if files that move into a volume could not be saved; the
// container must stay then.
func (s *Store) Save(ctx context.Context, a mesh.Assignment, container string) error {
	if s == nil || container == "" || a.Run != nil {
		return nil
	}
	r := record{App: a.AppID, SavedCopy: cluster.SavedCopy{ID: cluster.SavedCopyID(container), Replica: a.ID,
		Instance: a.Instance(), Process: a.Type, Release: a.Release, SavedAt: time.Now().UTC()}}
	for _, k := range a.Kept {
		if k.Replica != a.ID {
			continue
		}
		size, err := s.export(ctx, container, r.ID, k.Path, 1<<62)
		switch {
		case errors.Is(err, engine.ErrNoContainer):
			return nil
		case err == nil:
			r.Files, r.Pinned = append(r.Files, cluster.DataFile{Path: k.Path, Kind: cluster.DataOther, Bytes: size}), true
		case !errors.Is(err, engine.ErrNoPath):
			return fmt.Errorf("save %s for its volume: %w", k.Path, err)
		}
	}
	if a.WatchFiles {
		s.saveFound(ctx, a, container, &r)
	}
	if ctx.Err() != nil || len(r.Files)+len(r.Omitted) == 0 {
		return ctx.Err()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.write(r)
	if err != nil && !r.Pinned {
		s.log.Warn("data files not saved", "app", a.App, "alloc", a.ID, "err", err)
		return nil
	}
	s.prune(time.Now())
	return err
}

// saveFound adds the data files of a container to r, as far as they fit.
func (s *Store) saveFound(ctx context.Context, a mesh.Assignment, container string, r *record) {
	ctx, cancel := context.WithTimeout(ctx, saveTime)
	defer cancel()
	files, err := s.Find(ctx, a, container)
	if err != nil && !errors.Is(err, engine.ErrNoContainer) {
		s.log.Warn("container not checked for data files", "app", a.App, "alloc", a.ID, "err", err)
	}
	moving, room := slices.Clone(r.Files), int64(cluster.MaxSavedBytes)
	for _, f := range files {
		if slices.ContainsFunc(moving, func(m cluster.DataFile) bool { return cluster.WithinPath(f.Path, m.Path) }) {
			continue
		}
		size, err := int64(0), errTooLarge
		if f.Bytes <= room {
			size, err = s.export(ctx, container, r.ID, f.Path, room)
		}
		if err != nil {
			s.log.Warn("data file not saved", "app", a.App, "alloc", a.ID, "err", err)
			r.Omitted = append(r.Omitted, f)
			continue
		}
		r.Files, room = append(r.Files, f), room-size
	}
}

var errTooLarge = errors.New("it exceeds the size limit of a saved copy")

// limitedWriter fails with errTooLarge instead of writing more than room.
type limitedWriter struct {
	io.Writer
	room int64
}

func (w *limitedWriter) Write(p []byte) (int, error) {
	if w.room -= int64(len(p)); w.room < 0 {
		return 0, errTooLarge
	}
	return w.Writer.Write(p)
}

func (s *Store) archiveOf(id, at string) string {
	return filepath.Join(s.dir, id, fmt.Sprintf("%x.tar", sha256.Sum256([]byte(at))))
}

// export writes the tar of a path to disk, and returns its size. A failure leaves an earlier tar as it is.
func (s *Store) export(ctx context.Context, container, id, at string, room int64) (size int64, err error) {
	name := s.archiveOf(id, at)
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return 0, err
	}
	f, err := atomicfile.Create(filepath.Dir(name))
	if err != nil {
		return 0, err
	}
	defer f.Discard()
	to := &limitedWriter{f, room}
	if err := s.layers.Export(ctx, container, at, to); err != nil {
		return 0, err
	}
	return room - to.room, f.Commit(name)
}

func (s *Store) write(r record) error {
	data, err := json.Marshal(r)
	if err == nil {
		err = os.MkdirAll(filepath.Join(s.dir, r.ID), 0o700)
	}
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(s.dir, r.ID, recordFile), data, 0o600)
}

// records returns the complete copies, newest first.
func (s *Store) records() (all []record, err error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		data, err := os.ReadFile(filepath.Join(s.dir, e.Name(), recordFile))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		var r record
		if err == nil {
			err = json.Unmarshal(data, &r)
		}
		if err != nil {
			return nil, fmt.Errorf("read saved copy %s: %w", e.Name(), err)
		}
		all = append(all, r)
	}
	slices.SortFunc(all, func(a, b record) int { return b.SavedAt.Compare(a.SavedAt) })
	return all, nil
}

// Copies returns the saved copies of an app, newest first.
func (s *Store) Copies(app cluster.AppID) (copies []cluster.SavedCopy, err error) {
	all, err := s.records()
	for _, r := range all {
		if r.App == app {
			copies = append(copies, r.SavedCopy)
		}
	}
	return copies, err
}

// isSourceOf reports whether r has the first content of an app's kept path.
func (r record) isSourceOf(app cluster.AppID, k cluster.KeptPath) bool {
	return r.App == app && (r.ID == k.Copy || r.Replica == k.Replica) &&
		slices.ContainsFunc(r.Files, func(f cluster.DataFile) bool { return f.Path == k.Path })
}

func (s *Store) Open(app cluster.AppID, k cluster.KeptPath) (io.ReadCloser, error) {
	all, err := s.records()
	if err != nil {
		return nil, err
	}
	for _, r := range all {
		if r.isSourceOf(app, k) {
			return os.Open(s.archiveOf(r.ID, k.Path))
		}
	}
	return nil, engine.ErrNoPath
}

func (s *Store) Release(app cluster.AppID, kept []cluster.KeptPath) error {
	return s.update(func(r *record) {
		if slices.ContainsFunc(kept, func(k cluster.KeptPath) bool { return r.isSourceOf(app, k) }) {
			r.Pinned = false
		}
	})
}

// Pin keeps a copy of an app until Release.
func (s *Store) Pin(app cluster.AppID, id string) error {
	return s.update(func(r *record) { r.Pinned = r.Pinned || r.App == app && r.ID == id })
}

// Unpin undoes Pin.
func (s *Store) Unpin(app cluster.AppID, id string) error {
	return s.update(func(r *record) { r.Pinned = r.Pinned && (r.App != app || r.ID != id) })
}

// update stores the records that change pins or releases.
func (s *Store) update(change func(*record)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	all, err := s.records()
	for _, r := range all {
		was := r.Pinned
		change(&r)
		if r.Pinned != was {
			err = errors.Join(err, s.write(r))
		}
	}
	return err
}
