package server

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"paas/builder"
	"paas/builder/registry"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/server/git"
	"paas/server/githost"
	"paas/store"
)

// Verified describes a backup that was read to its end.
type Verified struct {
	store.BackupHeader
	Apps int `json:"apps"`
	// NewestEvent is the time of the last event in the state; zero if there is none.
	NewestEvent time.Time `json:"newest_event,omitzero"`
	// Repositories and Images count the backup's content, and ImageBytes is the size of the images.
	Repositories int   `json:"repositories,omitempty"`
	Images       int   `json:"images,omitempty"`
	ImageBytes   int64 `json:"image_bytes,omitempty"`
	// NeedPush lists the apps with a release whose image the backup lacks.
	NeedPush []cluster.AppName `json:"need_push,omitempty"`
	// Services lists the services whose settings and passwords it holds. It has none of their data.
	Services []cluster.AppName `json:"services,omitempty"`
}

// VerifyBackup reads a whole backup, and returns its summary or its fault.
func VerifyBackup(passphrase cluster.Redacted, r io.Reader) (*Verified, error) {
	b, err := openBackup(passphrase, r)
	if err != nil {
		return nil, err
	}
	v, err := b.each(func(partHead, io.Reader) error { return nil })
	return v, broken(err)
}

// broken adds a hint to the error of a truncated backup.
func broken(err error) error {
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	return damagedBackup("it is corrupt or truncated").
		WithHint("copy it again, or use another backup; check it with: paas backup verify FILE").Wrap(err)
}

// restoring is the subdirectory of a data directory that a restore fills first.
const restoring = ".restoring"

// Restore fills the data directory dir, which must be empty or absent, from a file of `paas backup create`: the state,
// the encryption key, a new identity for this host in the old cluster, and any repositories and images. A damaged
// backup changes nothing. Server and agents must be stopped.
func Restore(ctx context.Context, dir string, passphrase cluster.Redacted, r io.Reader) (*Verified, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("restore backup: %w", err)
	}
	absent := err != nil
	for _, e := range entries {
		if e.Name() != restoring { // left by an interrupted restore
			return nil, cluster.Conflict("data", "the backup was not restored to %s", dir).Because("the directory is not empty").
				WithHint("choose a new one with: --data DIR")
		}
	}
	b, err := openBackup(passphrase, r)
	if err != nil {
		return nil, err
	}
	next := layout{filepath.Join(dir, restoring)}
	v, err := b.restore(ctx, next)
	err = broken(err)
	if err == nil {
		err = next.moveTo(dir)
	}
	if err != nil {
		err = errors.Join(err, control.RemoveTree(next.dir))
		if absent {
			_ = os.Remove(dir) // unless something was put there meanwhile
		}
		return nil, err
	}
	return v, nil
}

// openedBackup is a backup whose state was read and verified.
type openedBackup struct {
	backupHead
	header *store.BackupHeader
	state  *cluster.State
	body   []byte      // the state in the store's format
	parts  *partReader // nil if there is nothing else
	end    io.Reader   // the whole plaintext
}

func openBackup(passphrase cluster.Redacted, r io.Reader) (*openedBackup, error) {
	plain, err := identity.DecryptBackup(r, passphrase)
	if err != nil {
		return nil, err
	}
	b := &openedBackup{end: plain}
	if b.backupHead, err = readBackupHead(plain); err != nil {
		return nil, err
	}
	state := plain
	if b.Format == fullFormat {
		b.parts = &partReader{from: plain}
		h, err := b.parts.next()
		if err != nil {
			return nil, broken(err)
		}
		if h.Kind != partState {
			return nil, damagedBackup("it does not start with the cluster state")
		}
		state = b.parts
	}
	if b.body, err = io.ReadAll(state); err != nil {
		return nil, broken(fmt.Errorf("read backup: %w", err))
	}
	b.header, b.state, err = store.ReadBackup(bytes.NewReader(b.body))
	return b, err
}

// each calls take for every part after the state, and returns the summary of the whole backup.
func (b *openedBackup) each(take func(partHead, io.Reader) error) (*Verified, error) {
	v := &Verified{BackupHeader: *b.header}
	images := map[string]bool{} // by the digest of their manifests
	for b.parts != nil {
		h, err := b.parts.next()
		if err != nil {
			return nil, fmt.Errorf("read backup: %w", err)
		}
		if h.Kind == partEnd {
			break
		}
		switch {
		case h.Kind == partGit:
			v.Repositories++
		case h.Kind == partImage && h.Content.Kind == cluster.ContentManifest:
			images[h.Content.Digest] = true
		}
		if h.Kind == partImage && !h.Known {
			v.ImageBytes += h.Size
		}
		if err := take(h, b.parts); err != nil {
			return nil, err
		}
	}
	if b.parts != nil {
		if n, err := io.Copy(io.Discard, io.MultiReader(b.parts, b.end)); err != nil || n > 0 {
			return nil, damagedBackup("it is truncated or has trailing data").Wrap(err)
		}
	}
	b.count(v, images)
	return v, nil
}

// count fills in the figures that come from the state.
func (b *openedBackup) count(v *Verified, images map[string]bool) {
	for app := range b.state.Apps() {
		v.Apps++
		if app.Service != nil {
			v.Services = append(v.Services, app.Name)
		}
		r, err := b.state.Release(app.Name, app.Current)
		switch {
		case err != nil: // none yet
		case images[r.Image.Digest]:
			v.Images++
		case app.Service == nil:
			v.NeedPush = append(v.NeedPush, app.Name)
		}
	}
	for e := range b.state.EventsSince(0) {
		v.NewestEvent = e.At
	}
}

// restore fills the directory l with all of the backup.
func (b *openedBackup) restore(ctx context.Context, l layout) (*Verified, error) {
	if err := control.RemoveTree(l.dir); err != nil {
		return nil, fmt.Errorf("remove leftovers of a restore: %w", err)
	}
	if err := l.make(); err != nil {
		return nil, err
	}
	if err := l.adopt(b.backupHead, b.state, b.body); err != nil {
		return nil, err
	}
	repos := git.New(l.git(), l.hooks(), slog.New(slog.DiscardHandler))
	return b.each(func(h partHead, body io.Reader) error {
		switch h.Kind {
		case partGit:
			return b.restoreRepository(ctx, repos, h, body)
		case partImage:
			p := registry.Piece{Content: h.Content, Size: h.Size, Body: body}
			if h.Known {
				p.Body = nil
			}
			return builder.Put(l.dir, p)
		}
		return damagedBackup("it contains data that this version does not support").
			WithHint("restore it with the version that created it, or a newer one")
	})
}

// restoreRepository creates an app's repository with the refs in the state.
func (b *openedBackup) restoreRepository(ctx context.Context, repos *git.Repositories, h partHead, pack io.Reader) error {
	app, err := b.state.App(h.App)
	record := b.state.Repository(h.App)
	if err != nil || record == nil {
		return damagedBackup("it contains a repository of an unknown app").Wrap(err)
	}
	if _, err := git.Check(ctx); err != nil {
		return err
	}
	repo, err := repos.Open(ctx, app)
	if err != nil {
		return err
	}
	cmd := repos.Command(ctx, []string{"GIT_DIR=" + repo}, "index-pack", "--stdin")
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stdin, cmd.Stderr = repo, pack, &stderr
	if err := git.Run(ctx, cmd); err != nil {
		return errors.Join(fmt.Errorf("restore the repository of %s: git index-pack: %w: %.300s", h.App, err,
			control.PlainLine(stderr.String())), context.Cause(ctx))
	}
	if err := git.SetShallow(repo, h.Shallow); err != nil {
		return err
	}
	moves := git.Differences(nil, record, nil)
	if !repos.Complete(ctx, repo, githost.TipsOf(moves)) {
		return damagedBackup("the repository of " + string(h.App) + " is incomplete")
	}
	return repos.MoveRefs(ctx, repo, moves)
}

// moveTo moves the content of l to dir, its parent. The settings come last, because they mark the directory as
// complete.
func (l layout) moveTo(dir string) error {
	entries, err := os.ReadDir(l.dir)
	if err != nil {
		return fmt.Errorf("restore backup: %w", err)
	}
	last := filepath.Base(l.settings())
	names := []string{}
	for _, e := range entries {
		if e.Name() != last {
			names = append(names, e.Name())
		}
	}
	for i, name := range append(names, last) {
		if err := os.Rename(filepath.Join(l.dir, name), filepath.Join(dir, name)); err != nil {
			for _, moved := range names[:i] {
				err = errors.Join(err, control.RemoveTree(filepath.Join(dir, moved)))
			}
			return fmt.Errorf("restore backup: %w", err)
		}
	}
	return errors.Join(os.Remove(l.dir), os.Chmod(dir, 0o700), identity.SyncDir(dir))
}

// adopt makes l the data directory of a new server of the cluster in a backup.
func (l layout) adopt(h backupHead, st *cluster.State, body []byte) error {
	sealer, err := identity.NewSealer(h.SealKey)
	if err != nil {
		return err
	}
	t := &trust{settings: *st.Settings(), sealer: sealer}
	if t.authority, err = t.open(t.settings.CACertificate, t.settings.CAKey, purposeCA); err != nil {
		return err
	}
	id := cluster.NodeID(identity.NewID())
	if err := store.RestoreBackup(l.raft(), id, bytes.NewReader(body)); err != nil {
		return err
	}
	if err := identity.WriteFile(l.sealKey(), []byte(hex.EncodeToString(h.SealKey)+"\n")); err != nil {
		return err
	}
	if _, err := t.issueNode(l, id, sans{}, time.Now()); err != nil {
		return err
	}
	return writeSettings(l, t.settings)
}
