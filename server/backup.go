package server

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"paas/api"
	"paas/builder/registry"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/git"
	"paas/server/githost"
	"paas/store"
	"paas/store/command"
)

const (
	// stateFormat is a backup that holds the state only, fullFormat one of parts: older versions
	// know the first.
	stateFormat   = 1
	fullFormat    = 2
	minPassphrase = 8
	maxBackupHead = 1 << 10
)

// backupHead begins a backup's plaintext: two bytes of length, then CBOR.
type backupHead struct {
	Format  int
	SealKey []byte
}

func writeBackupHead(w io.Writer, h backupHead) error {
	data, err := cbor.Marshal(h)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(data))), data...))
	return err
}

func readBackupHead(r io.Reader) (backupHead, error) {
	var h backupHead
	var size [2]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return h, err
	}
	n := binary.BigEndian.Uint16(size[:])
	if n > maxBackupHead {
		return h, cluster.Invalid("backup", "this is not a paas backup")
	}
	data := make([]byte, n)
	if _, err := io.ReadFull(r, data); err != nil {
		return h, err
	}
	if err := cbor.Unmarshal(data, &h); err != nil || h.Format != stateFormat && h.Format != fullFormat {
		return h, cluster.Invalid("backup", "this version cannot read the backup").Wrap(err)
	}
	return h, nil
}

// Backup implements api.ClusterService. The sealing key goes along, encrypted like
// all the rest: without it the state's secrets could not be opened.
func (s *clusterService) Backup(ctx context.Context, in api.MakeBackup, w io.Writer) error {
	if len(in.Passphrase) < minPassphrase {
		return cluster.Invalid("passphrase", "the passphrase is too short").Because("it must have at least %d characters", minPassphrase).
			WithHint("generate one: head -c 24 /dev/urandom | base64 > pass.txt\n" +
				"then use it: paas backup create --passphrase-file pass.txt")
	}
	st, err := s.Store.Read(ctx) // what was acknowledged before now is in it
	if err != nil {
		return err
	}
	h := backupHead{Format: stateFormat}
	var images []cluster.Image
	if in.Images {
		h.Format = fullFormat
		if st, images, err = s.saver.gather(ctx, st); err != nil {
			return err
		}
	}
	if h.SealKey, err = identity.LoadOrCreateSealKey(s.saver.layout.sealKey()); err != nil {
		return err
	}
	enc, err := identity.EncryptBackup(w, in.Passphrase)
	if err != nil {
		return err
	}
	if err := writeBackupHead(enc, h); err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	if in.Images {
		err = s.saver.write(ctx, partWriter{enc}, st, images)
	} else {
		err = store.WriteBackup(enc, st)
	}
	if err != nil {
		return err
	}
	if err := enc.Close(); err != nil {
		return err
	}
	if _, err := s.Store.Propose(ctx, command.NoteBackup{By: s.By(ctx)}); err != nil {
		s.Log.Warn("failed to record the backup time", "err", err) // the backup is whole
	}
	return nil
}

// saver puts what apps need to serve beside the state in backups.
type saver struct {
	*control.Plane
	images deploy.Images
	git    *githost.Host
	layout layout
}

// gather brings what this server lacks from the others, while there still is a way to say why it
// cannot. It returns the state to back up and the images of it that there are.
func (a *saver) gather(ctx context.Context, st *cluster.State) (*cluster.State, []cluster.Image, error) {
	for app := range st.Apps() {
		if err := a.git.Sync(ctx, app.Name); err != nil {
			return nil, nil, cluster.Errorf(cluster.KindUnavailable, "backup", "the backup failed").
				Because("the git repository of %s cannot be fetched completely: %v", app.Name, err).
				WithHint("check that all servers are up: paas nodes\n" +
					"or omit --with-images to skip images and repositories").Wrap(err)
		}
	}
	st = a.Store.State() // what no server has any more is not in it
	var there []cluster.Image
	for _, image := range servingImages(st) {
		err := a.images.Ensure(ctx, image)
		if cluster.KindOf(err) == cluster.KindNotFound { // its app cannot serve today, either
			a.Log.Warn("image is missing from the backup: no server has it", "repository", image.Repository, "digest", image.Digest)
			continue
		}
		if err != nil {
			return nil, nil, cluster.Errorf(cluster.KindUnavailable, "backup", "the backup failed").
				Because("the image %s cannot be fetched: %v", image.Repository, err).
				WithHint("check that all servers are up: paas nodes\n" +
					"or omit --with-images to skip images and repositories").Wrap(err)
		}
		there = append(there, image)
	}
	return st, there, nil
}

// servingImages are those of current releases, and of those that are being deployed.
func servingImages(st *cluster.State) []cluster.Image {
	var all []cluster.Image
	for app := range st.Apps() {
		versions := []cluster.ReleaseVersion{app.Current}
		if x := st.ActiveDeployment(app.Name); x != nil {
			versions = append(versions, x.Release)
		}
		for _, v := range versions {
			if r, err := st.Release(app.Name, v); err == nil && r.Image.Repository != "" && !slices.Contains(all, r.Image) {
				all = append(all, r.Image)
			}
		}
	}
	return all
}

// write streams all parts.
func (a *saver) write(ctx context.Context, out partWriter, st *cluster.State, images []cluster.Image) error {
	if err := out.write(partHead{Kind: partState}, func(w io.Writer) error { return store.WriteBackup(w, st) }); err != nil {
		return err
	}
	for app := range st.Apps() {
		if err := a.packRepository(ctx, st, app, out.write); err != nil {
			return fmt.Errorf("back up the repository of %s: %w", app.Name, err)
		}
	}
	known := map[string]bool{}
	for _, image := range images {
		err := a.images.Read(ctx, image, func(p registry.Piece) error {
			h := partHead{Kind: partImage, Content: p.Content, Size: p.Size, Known: known[p.Digest]}
			if h.Known {
				return out.write(h, nil)
			}
			known[p.Digest] = true
			return out.write(h, func(w io.Writer) error { _, err := io.Copy(w, p.Body); return err })
		})
		if err != nil {
			return fmt.Errorf("back up image %s: %w", image.Repository, err)
		}
	}
	return out.write(partHead{Kind: partEnd}, nil)
}

// packRepository gives add the part with all that an app's branches and tags lead to, if it has any.
func (a *saver) packRepository(ctx context.Context, st *cluster.State, app *cluster.App, add func(partHead, func(io.Writer) error) error) error {
	repos, record := a.git.Repositories(), st.Repository(app.Name)
	if record == nil || len(record.Refs) == 0 || app.Destroying {
		return nil
	}
	repo := repos.Path(app.Key())
	ends, err := git.Shallow(repo)
	if err != nil {
		return err
	}
	var tips []string
	for _, ref := range record.Refs {
		tips = append(tips, ref.Hash)
	}
	return add(partHead{Kind: partGit, App: app.Name, Shallow: ends}, func(w io.Writer) error {
		cmd := repos.Command(ctx, []string{"GIT_DIR=" + repo}, "pack-objects", "--revs", "--stdout", "--delta-base-offset", "-q")
		var stderr bytes.Buffer
		cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(strings.Join(tips, "\n")+"\n"), w, &stderr
		if err := git.Run(ctx, cmd); err != nil {
			return errors.Join(fmt.Errorf("git pack-objects: %w: %.300s", err, control.PlainLine(stderr.String())), context.Cause(ctx))
		}
		return nil
	})
}
