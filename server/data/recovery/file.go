package recovery

import (
	"context"
	"fmt"
	"io"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/server/data/backupfile"
	"paas/store/codec"
	"paas/store/command"
)

// minPassphrase is the minimum length of a backup's passphrase.
const minPassphrase = 8

// Backup writes a backup file for api.ClusterService, and records its time.
func (m *Manager) Backup(ctx context.Context, in api.MakeBackup, w io.Writer) error {
	if len(in.Passphrase) < minPassphrase {
		return cluster.Invalid("passphrase", "the passphrase is too short").Because("it must have at least %d characters", minPassphrase).
			WithFixes(cluster.Fix{Text: "generate one: head -c 24 /dev/urandom | base64 > pass.txt"},
				cluster.NewFix("then use it", "paas backup create --passphrase-file pass.txt"))
	}
	st, err := m.Store.Read(ctx) // what was acknowledged before now is in it
	if err != nil {
		return err
	}
	if in.Images {
		err = m.writeFull(ctx, w, st, in.Passphrase)
	} else {
		err = m.WriteState(w, st, in.Passphrase)
	}
	if err != nil {
		return err
	}
	if _, err := m.Store.Propose(ctx, command.NoteBackup{By: m.By(ctx)}); err != nil {
		m.Log.Warn("failed to record the backup time", "err", err) // the backup is whole
	}
	return nil
}

// writeBackup writes an encrypted backup file in a format. body writes what follows the head.
func (m *Manager) writeBackup(w io.Writer, format int, passphrase cluster.Redacted, body func(io.Writer) error) error {
	enc, err := identity.EncryptBackup(w, passphrase)
	if err != nil {
		return err
	}
	if err := backupfile.WriteHead(enc, backupfile.Head{Format: format, SealKey: m.config.SealKey}); err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	if err := body(enc); err != nil {
		return err
	}
	return enc.Close()
}

// WriteState writes a backup file without repositories and images.
func (m *Manager) WriteState(w io.Writer, st *cluster.State, passphrase cluster.Redacted) error {
	return m.writeBackup(w, backupfile.StateFormat, passphrase, func(w io.Writer) error { return codec.WriteBackup(w, st) })
}

// writeFull writes a backup file with repositories and images.
func (m *Manager) writeFull(ctx context.Context, w io.Writer, st *cluster.State, passphrase cluster.Redacted) error {
	st, images, err := m.gather(ctx, st)
	if err != nil {
		return err
	}
	return m.writeBackup(w, backupfile.FullFormat, passphrase, func(w io.Writer) error {
		out := backupfile.NewPartWriter(w)
		err := out.WritePart(backupfile.PartHead{Kind: backupfile.PartState}, func(w io.Writer) error { return codec.WriteBackup(w, st) })
		if err != nil {
			return err
		}
		for _, app := range backupfile.Required(st).Repositories {
			if err := m.packRepository(ctx, st, app, out.WritePart); err != nil {
				return err
			}
		}
		for _, image := range images {
			if err := m.packImage(ctx, image, out.WritePart); err != nil {
				return err
			}
		}
		return out.WritePart(backupfile.PartHead{Kind: backupfile.PartEnd}, nil)
	})
}

// gather brings what this server lacks from the others, while there still is a way to say why it
// cannot. It returns the state to back up and the images of it that there are.
func (m *Manager) gather(ctx context.Context, st *cluster.State) (*cluster.State, []cluster.Image, error) {
	failed := cluster.Errorf(cluster.KindUnavailable, "backup", "the backup failed").
		WithFixes(cluster.NewFix("check that all servers are up", "paas nodes"),
			cluster.Fix{Text: "or omit --with-images to skip images and repositories"})
	for app := range st.RepositoryOwners() {
		if err := m.config.Git.Sync(ctx, app.Name); err != nil {
			return nil, nil, failed.Because("the git repository of %s cannot be fetched completely: %v", app.Name, err).Wrap(err)
		}
	}
	st = m.Store.State() // what no server has any more is not in it
	var there []cluster.Image
	for _, image := range backupfile.Required(st).Images {
		err := m.config.Images.Ensure(ctx, image)
		if cluster.KindOf(err) == cluster.KindNotFound { // its app cannot serve today, either
			m.Log.Warn("image is missing from the backup: no server has it", "repository", image.Repository, "digest", image.Digest)
			continue
		}
		if err != nil {
			return nil, nil, failed.Because("the image %s cannot be fetched: %v", image.Repository, err).Wrap(err)
		}
		there = append(there, image)
	}
	return st, there, nil
}
