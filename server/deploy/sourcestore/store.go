package sourcestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"paas/cluster"
	"paas/identity"
	"paas/internal/atomicfile"
	"paas/internal/wait"
	"paas/server/control"
)

const (
	// stallTime is how long a transfer may make no progress.
	stallTime = 20 * time.Second
	// sweepInterval is the least time for which a source stays before a build names it.
	sweepInterval = 15 * time.Minute
)

var nameRE = cluster.Pattern(`^[0-9a-z]{8,64}$`)

// Config configures a Store.
type Config struct {
	// Dir holds the sources, and TempDir, on the same file system, those that are arriving. Both must exist.
	Dir, TempDir string
	Peers        *control.Peering
	// CheckRoom returns an error if this server's disk is too full for a source.
	CheckRoom func() error
}

// Store is safe for concurrent use.
type Store struct {
	*control.Plane
	config Config
	held   sync.Map // has the names of the uploads whose task may not have started yet
}

// New returns a Store. It starts nothing.
func New(p *control.Plane, c Config) *Store { return &Store{Plane: p, config: c} }

// Part returns the routes for other servers, and the loop that deletes sources.
func (s *Store) Part() control.Part {
	return control.Part{
		Always: []control.Loop{{Name: "sources of builds", Run: s.clean}},
		Routes: []control.PeerRoute{control.ServerRoute("/sources/{name}", s.serve)},
	}
}

func (s *Store) path(name string) string { return filepath.Join(s.config.Dir, name) }

// Add copies a file to a majority of the servers, and returns its name there.
func (s *Store) Add(ctx context.Context, path string) (name string, err error) {
	name = identity.NewID()
	return name, s.spread(ctx, name, path, func() error { return withFile(path, func(r io.Reader) error { return s.save(name, r) }) })
}

// spread copies a file to enough other servers for a majority, while saveLocally runs.
func (s *Store) spread(ctx context.Context, name, path string, saveLocally func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	voters := s.Voters()
	ends := make(chan error, len(voters.Others))
	for _, id := range voters.Others {
		go func() { ends <- withFile(path, func(r io.Reader) error { return s.send(ctx, id, name, r) }) }()
	}
	if err := saveLocally(); err != nil {
		return err
	}
	var errs []error
	for copies := 0; copies < voters.Needed(); {
		if err := <-ends; err == nil {
			copies++
		} else if errs = append(errs, err); len(voters.Others)-len(errs) < voters.Needed() {
			return errors.Join(errs...)
		}
	}
	return nil
}

// Read calls use with the content of a source, which it first copies from another server if necessary.
func (s *Store) Read(ctx context.Context, name string, use func(io.Reader) error) error {
	_, err := os.Stat(s.path(name))
	if err != nil {
		if err := s.config.CheckRoom(); err != nil {
			return err
		}
		defer s.removeUnlessNamed(name) // its build may end, and clean miss it, before it has arrived
	}
	for _, id := range s.NearestServers() {
		if err != nil {
			err = s.fetch(ctx, id, name)
		}
	}
	if err != nil {
		return cluster.Errorf(cluster.KindUnavailable, "build_interrupted", "the build was interrupted by a leader change").
			Because("no reachable server has its source").WithHint("deploy again").Wrap(err)
	}
	return withFile(s.path(name), use)
}

// removeUnlessNamed deletes a source that no build or task names.
func (s *Store) removeUnlessNamed(name string) {
	st := s.Store.State()
	for _, b := range st.Since(nil).Builds() {
		if b.Request != nil && b.Request.Source == name {
			return
		}
	}
	for t := range st.Tasks() {
		if slices.Contains(uploadsOf(t), name) {
			return
		}
	}
	_ = os.Remove(s.path(name)) // a sweep tries again
}

func withFile(path string, use func(io.Reader) error) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return use(file)
}

func (s *Store) save(name string, r io.Reader) error {
	if err := s.config.CheckRoom(); err != nil {
		return err
	}
	file, err := atomicfile.Create(s.config.TempDir)
	if err != nil {
		return fmt.Errorf("store the source: %w", err)
	}
	defer file.Discard()
	if _, err := io.Copy(file, checkedReader{r, s.config.CheckRoom}); err != nil {
		return fmt.Errorf("store the source: %w", err)
	}
	return file.Commit(s.path(name))
}

func (s *Store) send(ctx context.Context, to cluster.NodeID, name string, r io.Reader) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(stallTime, cancel)
	defer stalled.Stop()
	resp, err := s.config.Peers.Request(ctx, to, http.MethodPut, "/sources/"+name, wait.ResetOnRead(r, stalled, stallTime))
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

func (s *Store) fetch(ctx context.Context, from cluster.NodeID, name string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(stallTime, cancel)
	defer stalled.Stop()
	resp, err := s.config.Peers.Request(ctx, from, http.MethodGet, "/sources/"+name, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return s.save(name, wait.ResetOnRead(resp.Body, stalled, stallTime))
}

func (s *Store) serve(w http.ResponseWriter, r *http.Request) {
	switch name := r.PathValue("name"); {
	case !nameRE().MatchString(name):
		http.NotFound(w, r)
	case r.Method != http.MethodPut:
		http.ServeFile(w, r, s.path(name))
	default:
		if err := s.save(name, r.Body); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}
}

// clean deletes a source as soon as its build or task no longer names it, and sweeps for those that it has never seen named.
func (s *Store) clean(ctx context.Context) error {
	if !wait.For(ctx, s.CaughtUp()) {
		return nil
	}
	var seen *cluster.State
	var strays map[string]bool
	named := map[string]int{} // a rename removes a build and adds it again
	for sweepAt := time.Now(); ; {
		st := s.Store.State()
		for old, now := range st.Since(seen).Builds() {
			if old != nil && old.Request != nil {
				named[old.Request.Source]--
			}
			if now != nil && now.Request != nil {
				named[now.Request.Source]++
			}
		}
		for old, now := range st.Since(seen).Tasks() {
			for _, name := range uploadsOf(old) {
				named[name]--
			}
			for _, name := range uploadsOf(now) {
				named[name]++
			}
		}
		for name, builds := range named {
			if builds == 0 {
				delete(named, name)
				_ = os.Remove(s.path(name)) // a sweep tries again
			}
		}
		if !time.Now().Before(sweepAt) {
			strays, sweepAt = s.sweep(named, strays), time.Now().Add(sweepInterval)
		}
		seen = st
		if s.AwaitChange(ctx, st, time.Until(sweepAt)) != nil {
			return nil
		}
	}
}

// sweep returns the sources that no build or task names, and deletes those that were among them the last time too.
func (s *Store) sweep(named map[string]int, before map[string]bool) map[string]bool {
	strays := map[string]bool{}
	files, err := os.ReadDir(s.config.Dir)
	for _, f := range files {
		_, held := s.held.Load(f.Name())
		if strays[f.Name()] = named[f.Name()] == 0 && !held; strays[f.Name()] && before[f.Name()] {
			err = errors.Join(err, os.Remove(s.path(f.Name())))
		}
	}
	if err != nil {
		s.Log.Warn("unused sources of builds were not removed; will retry", "err", err)
	}
	return strays
}
