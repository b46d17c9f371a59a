package upgrade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"paas/cluster"
	"paas/internal/atomicfile"
	"paas/internal/wait"
)

// trial is trial.json. One version writes it and another reads it, so fields may only be added.
type trial struct {
	ID        string    `json:"id"` // of the upgrade
	Version   string    `json:"version"`
	Installed string    `json:"installed"`
	Staged    string    `json:"staged"`
	Began     time.Time `json:"began"`
	Done      bool      `json:"done,omitempty"`
	Failure   string    `json:"failure,omitempty"`
}

func (t *trial) running() bool { return t.ID != "" && !t.Done && t.Failure == "" }

func (t *trial) fail(how string) {
	t.Failure = fmt.Sprintf("%s %s, so the node runs its previous binary again; see journalctl -u paas there", t.Version, how)
}

func trialFile(dir string) string { return filepath.Join(dir, "trial.json") }

// readTrial returns the zero trial if there was none.
func readTrial(dir string) (t trial, err error) {
	data, err := os.ReadFile(trialFile(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return t, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &t)
	}
	if err != nil {
		return t, fmt.Errorf("read %s, which may be deleted: %w", trialFile(dir), err)
	}
	return t, nil
}

func (t *trial) write(dir string) error {
	data, err := json.Marshal(t)
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err == nil {
		err = atomicfile.Write(trialFile(dir), data, 0o600)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", trialFile(dir), err)
	}
	return nil
}

// Overdue waits for the end of the trial in dir, and reports whether it is still running after cluster.BinaryTrialTime.
// The previous binary calls it in a process of its own, so it works whatever the new binary does. alive reports whether
// the process on trial still exists.
func Overdue(ctx context.Context, dir string, alive func() bool) bool {
	for began := time.Now(); alive(); {
		if t, err := readTrial(dir); err == nil && !t.running() {
			return false
		}
		if time.Since(began) >= cluster.BinaryTrialTime {
			return true
		}
		if wait.Sleep(ctx, time.Second) != nil {
			return false
		}
	}
	return false
}

func sameFile(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}

// replaceByLink atomically makes path a hard link to source.
func replaceByLink(path, source string) error {
	next := path + ".new"
	if err := os.Remove(next); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Link(source, next); err != nil {
		return err
	}
	defer os.Remove(next) // rename keeps it if both are the same file
	if err := os.Rename(next, path); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(path))
}
