package router

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/routeset"
	"paas/internal/wait"
)

// What a router needs to serve before it reaches any server: the last table, the trusted proxies,
// and who signs certificates, so that it looks for those that it has.
const (
	tableFile   = "routes.json"
	acmeFile    = "acme.json"
	proxiesFile = "proxies.json"
	// confirmedFile lets visitors keep their access across a restart. Only a clean shutdown writes it.
	confirmedFile = "confirmed.json"
)

// savedTable is the content of the table file.
type savedTable struct {
	cluster.RouteTable
	// WithPaths has the routes of host names with paths. An earlier version would misroute them after a downgrade.
	WithPaths []cluster.Route `json:"routes_with_paths,omitempty"`
}

// decodeTable reads a table file. What it accepts, the router can install.
func decodeTable(b []byte) (*cluster.RouteTable, error) {
	var t savedTable
	if err := json.Unmarshal(b, &t); err != nil {
		return nil, fmt.Errorf("decode route table: %w", err)
	}
	t.Routes = append(t.Routes, t.WithPaths...)
	for _, rt := range t.Routes {
		if !validName(strings.TrimPrefix(string(rt.Host), "*.")) {
			return nil, fmt.Errorf("decode route table: host %q is not valid", rt.Host)
		}
	}
	return &t.RouteTable, nil
}

// loadTable installs the table file's table. A file that cannot be read costs
// only the time until a server is reached, so it is no reason not to start.
func (r *Router) loadTable() {
	b, err := r.dir.Read(tableFile)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	var t *cluster.RouteTable
	if err == nil {
		t, err = decodeTable(b)
	}
	if err != nil {
		r.log.Warn("route table not loaded", "err", err)
		return
	}
	r.install(routeset.FromTable(t))
}

// loadSettings returns the last settings that a server gave for a file, or none.
func loadSettings[T any](r *Router, file string) (a T) {
	b, err := r.dir.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return a
	}
	if err == nil {
		err = json.Unmarshal(b, &a)
	}
	if err != nil {
		r.log.Warn("settings not loaded", "file", file, "err", err)
		return *new(T)
	}
	return a
}

// After saving the table, the router waits for savePause per MB of it, between minSavePause and maxSavePause. Saving
// then takes about 2% of a core at most, however often the table changes.
const (
	savePause    = time.Second
	minSavePause = 500 * time.Millisecond
	maxSavePause = 30 * time.Second
)

// keep saves the newest table and ACME settings until ctx ends, and once more then.
func (r *Router) keep(ctx context.Context) error {
	saved := map[string][sha256.Size]byte{}
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
			continue
		case <-r.unsaved:
		}
		size, err := r.save(saved)
		pause := min(max(time.Duration(size)*savePause/1e6, minSavePause), maxSavePause)
		if err != nil {
			r.log.Warn("router state not saved", "err", err)
			wait.Notify(r.unsaved)
			pause = 5 * time.Second
		}
		_ = wait.Sleep(ctx, pause) // the loop checks ctx
	}
	confirmed := r.confirmedAt() // before the table is read, so that it never vouches for an older one
	select {
	case <-r.unsaved:
		if _, err := r.save(saved); err != nil {
			return err
		}
	default:
	}
	b, err := json.Marshal(confirmed)
	if err == nil {
		err = r.dir.Write(confirmedFile, b)
	}
	if err != nil {
		r.log.Warn("router state not saved", "err", err)
	}
	return nil
}

// save writes the files whose content differs from their checksum in saved, and returns their size.
func (r *Router) save(saved map[string][sha256.Size]byte) (size int, err error) {
	rest, withPaths := r.table.Load().source.SplitPaths()
	table := savedTable{*rest.Table(), withPaths}
	for name, value := range map[string]any{tableFile: table, acmeFile: r.ACME(), proxiesFile: r.proxies.Load().cluster} {
		b, err := json.Marshal(value)
		sum := sha256.Sum256(b)
		if err == nil && sum != saved[name] {
			err, size = r.dir.Write(name, b), size+len(b)
		}
		if err != nil {
			delete(saved, name)
			return 0, fmt.Errorf("save %s: %w", name, err)
		}
		saved[name] = sum
	}
	return size, nil
}
