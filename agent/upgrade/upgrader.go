package upgrade

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity/release"
	"paas/internal/atomicfile"
)

// Config configures an Upgrader.
type Config struct {
	// Dir holds the record of the latest trial. It is created when it is needed.
	Dir string
	// Executable is the path of the running binary, without symbolic links.
	Executable string
	// Running opens the running binary even if Executable has been replaced, as /proc/self/exe does. It may be "".
	Running string
	Keys    []release.Key
	Logger  *slog.Logger
}

// Download opens the archive with a SHA-256 checksum.
type Download func(ctx context.Context, sha256 string) (io.ReadCloser, error)

// Upgrader carries out the orders for one process. It is safe for concurrent use.
type Upgrader struct {
	config  Config
	restart chan struct{} // closed when the process should execute the staged binary

	mu       sync.Mutex
	trial    trial  // guarded by mu
	prepared staged // guarded by mu
}

// Open returns the Upgrader of a starting process, and records the result of a trial that another process left
// unfinished.
func Open(c Config) (*Upgrader, error) {
	u := &Upgrader{config: c, restart: make(chan struct{})}
	var err error
	if u.trial, err = readTrial(c.Dir); err != nil {
		return nil, err
	}
	if t := &u.trial; t.running() && c.Executable != t.Staged {
		switch {
		case sameFile(t.Staged, t.Installed): // interrupted just after the installation
			t.Done = true
		case time.Since(t.Began) >= cluster.BinaryTrialTime:
			t.fail("was not healthy after " + cluster.BinaryTrialTime.String())
		default:
			t.fail("exited before it was healthy")
		}
		if t.Failure != "" {
			c.Logger.Error("upgrade failed", "err", t.Failure)
		}
		if err := t.write(c.Dir); err != nil { // the next start comes to the same result
			c.Logger.Warn("failed to record the result of an upgrade", "err", err)
		}
	}
	u.removeStaged()
	return u, nil
}

// installed returns the path that the service manager starts.
func (u *Upgrader) installed() string {
	if u.config.Executable == u.trial.Staged {
		return u.trial.Installed
	}
	return u.config.Executable
}

// removeStaged removes the staging directories, except that of the running binary.
func (u *Upgrader) removeStaged() {
	parent := filepath.Dir(u.installed())
	entries, _ := os.ReadDir(parent) // an unreadable directory has none
	for _, e := range entries {
		dir := filepath.Join(parent, e.Name())
		if !isStagingDir(u.installed(), e.Name()) || dir == filepath.Dir(u.config.Executable) {
			continue
		}
		if err := os.RemoveAll(dir); err != nil {
			u.config.Logger.Warn("failed to remove a staged binary", "err", err)
		}
	}
}

// Handle carries out an order. It is idempotent. It returns an error only if the order may succeed when it is repeated.
func (u *Upgrader) Handle(ctx context.Context, order mesh.UpgradeOrder, download Download) (mesh.UpgradeReport, error) {
	if order.VerifyOnly {
		if _, err := release.Verify(u.config.Keys, order.Sums, order.Signature); err != nil {
			return mesh.UpgradeReport{Failure: err.Error()}, nil
		}
		return mesh.UpgradeReport{}, nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.trial.ID == order.ID {
		return mesh.UpgradeReport{Done: u.trial.Done, Failure: u.trial.Failure}, nil
	}
	if u.trial.running() {
		return mesh.UpgradeReport{Failure: "it is still trying " + u.trial.Version}, nil
	}
	if u.prepared.id != order.ID {
		u.prepared = staged{}
		u.removeStaged()
		s, err := u.stage(ctx, order, download)
		if err != nil {
			u.removeStaged()
			if ctx.Err() != nil || cluster.KindOf(err) == cluster.KindUnavailable {
				return mesh.UpgradeReport{}, err
			}
			return mesh.UpgradeReport{Failure: err.Error()}, nil
		}
		u.prepared = s
	}
	if !order.Restart {
		return mesh.UpgradeReport{}, nil
	}
	if err := u.reinstallRunning(); err != nil {
		return mesh.UpgradeReport{Failure: err.Error()}, nil
	}
	t := trial{ID: order.ID, Version: u.prepared.version, Installed: u.installed(), Staged: u.prepared.path, Began: time.Now()}
	if err := t.write(u.config.Dir); err != nil {
		return mesh.UpgradeReport{Failure: err.Error()}, nil
	}
	u.trial = t
	u.config.Logger.Info("restarting with a new binary", "version", t.Version)
	close(u.restart)
	return mesh.UpgradeReport{}, nil
}

// reinstallRunning puts the running binary back if another one has taken its path, as after "make install" on the host.
// A trial that fails could otherwise not return to it.
func (u *Upgrader) reinstallRunning() error {
	if u.config.Running == "" || sameFile(u.config.Running, u.installed()) {
		return nil
	}
	if err := atomicfile.Copy(u.installed(), u.config.Running, 0o755); err != nil {
		return fmt.Errorf("keep the running binary: %w", err)
	}
	return nil
}

// Restart returns a channel that is closed when the process should stop and execute Staged.
func (u *Upgrader) Restart() <-chan struct{} { return u.restart }

// Staged returns the path of the binary on trial.
func (u *Upgrader) Staged() string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.trial.Staged
}

// OnTrial reports whether this process runs a binary that is not installed yet.
func (u *Upgrader) OnTrial() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.trial.running() && u.config.Executable == u.trial.Staged
}

// Commit installs the binary on trial, keeps the previous one as NAME.previous, and returns the installed path. After
// an error the process must exit, so that the installed binary runs again.
func (u *Upgrader) Commit() (string, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	t := u.trial
	err := replaceByLink(t.Installed+".previous", t.Installed)
	if err == nil {
		err = replaceByLink(t.Installed, t.Staged)
	}
	t.Done = true
	if err == nil {
		err = t.write(u.config.Dir)
	}
	if err != nil {
		return "", fmt.Errorf("install %s: %w", t.Version, err)
	}
	u.trial = t
	u.removeStaged()
	u.config.Logger.Info("upgrade installed", "version", t.Version)
	return t.Installed, nil
}
