package upgrade

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"paas/cluster"
	"paas/identity"
)

const (
	// backupPath is the peer route at which a server makes its backup. The upgrade's ID follows.
	backupPath = "/upgrade/backup/"
	backupTime = 5 * time.Minute
)

func (m *Manager) backupFile() string { return filepath.Join(m.config.Dir, "state.backup") }

// backUp has each server write a backup of the state to its own disk. An upgrade that continues an earlier one keeps that
// one's backup, which the previous version can read.
func (m *Manager) backUp(ctx context.Context, st *cluster.State) error {
	if _, err := os.Stat(m.backupFile()); err == nil {
		for n := range st.Nodes() {
			if n.Server && n.Version == st.RollingUpgrade().Version {
				return nil
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, backupTime)
	defer cancel()
	err := m.saveBackup(st)
	if err == nil {
		err = m.eachOtherServer(ctx, st, func(ctx context.Context, id cluster.NodeID) error {
			return m.call(ctx, id, http.MethodPost, backupPath+st.RollingUpgrade().ID, nil)
		})
	}
	if err != nil {
		return fmt.Errorf("back up the state: %w", err)
	}
	return nil
}

// serveBackup makes this server's backup once its state includes the start of the upgrade.
func (m *Manager) serveBackup(w http.ResponseWriter, r *http.Request) {
	err := m.Until(r.Context(), func(st *cluster.State) (bool, error) {
		u := st.RollingUpgrade()
		return u != nil && u.ID == r.PathValue("id"), nil
	})
	if err == nil {
		err = m.saveBackup(m.Store.State())
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// saveBackup writes state.backup. Its passphrase lies next to it, so that a restore needs no running cluster. That
// reveals nothing, because the data directory has the state and its key anyway.
func (m *Manager) saveBackup(st *cluster.State) error {
	file := filepath.Join(m.config.Dir, "passphrase")
	passphrase, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		passphrase = []byte(identity.NewSecret().Reveal() + "\n")
		err = replaceFile(file, func(w io.Writer) error {
			_, err := w.Write(passphrase)
			return err
		})
	}
	if err != nil {
		return err
	}
	return replaceFile(m.backupFile(), func(w io.Writer) error {
		return m.config.WriteBackup(w, st, cluster.Redacted(strings.TrimSpace(string(passphrase))))
	})
}
