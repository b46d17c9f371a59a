package upgrade

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity/release"
	"paas/internal/atomicfile"
	"paas/internal/wait"
	"paas/server/control"
)

// archiveLife is how long an archive is kept for an upgrade that has not started.
const archiveLife = time.Hour

var checksumRE = cluster.Pattern(`^[0-9a-f]{64}$`)

func (m *Manager) archiveDir() string { return filepath.Join(m.config.Dir, "archives") }

// OpenArchive opens the archive with a checksum, if this server has it.
func (m *Manager) OpenArchive(sha256 string) (io.ReadCloser, error) {
	if !checksumRE().MatchString(sha256) {
		return nil, os.ErrNotExist
	}
	return os.Open(filepath.Join(m.archiveDir(), sha256))
}

func (m *Manager) UploadArchive(ctx context.Context, sha256 string, r io.Reader) error {
	if err := m.saveArchive(sha256, r); err != nil {
		return err
	}
	err := m.eachOtherServer(ctx, m.Store.State(), func(ctx context.Context, id cluster.NodeID) error {
		f, err := m.OpenArchive(sha256)
		if err != nil {
			return err
		}
		defer f.Close()
		return m.call(ctx, id, http.MethodPut, mesh.ArchivePath+sha256, f)
	})
	if err != nil {
		return cluster.Errorf(cluster.KindUnavailable, "cluster_upgrade", "the archive was not copied to all servers").
			Because("%s", control.PlainLine(err.Error())).WithFix("check the servers", "paas cluster status").Wrap(err)
	}
	return nil
}

func (m *Manager) saveArchive(sha256 string, r io.Reader) error {
	if !checksumRE().MatchString(sha256) {
		return cluster.Invalid("checksum", "invalid checksum").Because("expected 64 lower-case hex digits")
	}
	err := replaceFile(filepath.Join(m.archiveDir(), sha256), func(w io.Writer) error {
		return release.Archive{Name: "the archive", SHA256: sha256}.Copy(w, r)
	})
	if _, told := errors.AsType[*cluster.Error](err); err != nil && !told {
		return cluster.Errorf(cluster.KindUnavailable, "cluster_upgrade", "the archive was not saved").
			Because("%v", err).WithFix("check the server's disk", "paas doctor").Wrap(err)
	}
	return err
}

// replaceFile stores the output of write, and creates its directory if needed.
func replaceFile(path string, write func(io.Writer) error) error {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	f, err := atomicfile.Create(dir)
	if err != nil {
		return err
	}
	defer f.Discard()
	if err := write(f); err != nil {
		return err
	}
	return f.Commit(path)
}

// eachOtherServer calls do for the other servers concurrently, and returns the first error.
func (m *Manager) eachOtherServer(ctx context.Context, st *cluster.State, do func(context.Context, cluster.NodeID) error) error {
	g, ctx := errgroup.WithContext(ctx)
	for n := range st.Nodes() {
		if n.Server && n.ID != m.Self && n.State == cluster.NodeUp {
			g.Go(func() error {
				if err := do(ctx, n.ID); err != nil {
					return fmt.Errorf("server %s: %w", n.Name, err)
				}
				return nil
			})
		}
	}
	return g.Wait()
}

func (m *Manager) call(ctx context.Context, id cluster.NodeID, method, path string, body io.Reader) error {
	resp, err := m.config.Peers.Request(ctx, id, method, path, body)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

func (m *Manager) serveArchive(w http.ResponseWriter, r *http.Request) {
	f, err := m.OpenArchive(r.PathValue("sha256"))
	if err != nil {
		http.NotFound(w, r)
		return
	}
	defer f.Close()
	_, _ = io.Copy(w, f) // the node verifies the checksum
}

func (m *Manager) receiveArchive(w http.ResponseWriter, r *http.Request) {
	if err := m.saveArchive(r.PathValue("sha256"), r.Body); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// pruneArchives removes old archives while no upgrade is active, until ctx ends.
func (m *Manager) pruneArchives(ctx context.Context) error {
	for tick := time.NewTicker(archiveLife / 4); ; {
		if !wait.For(ctx, tick.C) {
			return nil
		}
		entries, _ := os.ReadDir(m.archiveDir()) // absent before the first upgrade
		for _, e := range entries {
			info, err := e.Info()
			if err != nil || time.Since(info.ModTime()) < archiveLife || m.Store.State().RollingUpgrade().Active() {
				continue
			}
			if err := os.Remove(filepath.Join(m.archiveDir(), e.Name())); err != nil {
				m.Log.Warn("failed to remove the archive of an upgrade", "err", err)
			}
		}
	}
}
