package backupfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"paas/cluster"
	"paas/identity"
	"paas/store/codec"
)

// Verified describes a backup that was read to its end.
type Verified struct {
	codec.BackupHeader
	Apps int `json:"apps"`
	// NewestEvent is the time of the last event in the state; zero if there is none.
	NewestEvent time.Time `json:"newest_event,omitzero"`
	// Repositories and Images count the backup's content, and ImageBytes is the size of the images.
	Repositories int   `json:"repositories,omitempty"`
	Images       int   `json:"images,omitempty"`
	ImageBytes   int64 `json:"image_bytes,omitempty"`
	// NeedPush lists the apps with a release whose image the backup lacks.
	NeedPush []cluster.AppName `json:"need_push,omitempty"`
	// LostRepositories lists the required repositories that a backup with parts lacks.
	LostRepositories []cluster.AppName `json:"lost_repositories,omitempty"`
	// Services lists the services whose settings and passwords it holds. It has none of their data.
	Services []cluster.AppName `json:"services,omitempty"`
}

// Verify reads a whole backup, and returns its summary or its fault.
func Verify(passphrase cluster.Redacted, r io.Reader) (*Verified, error) {
	b, err := Open(passphrase, r)
	if err != nil {
		return nil, err
	}
	return b.Verify()
}

// Verify reads the rest of b, and returns its summary or its fault.
func (b *Reader) Verify() (*Verified, error) {
	return b.Each(func(PartHead, io.Reader) error { return nil })
}

// explain adds a hint to the error of a truncated backup.
func explain(err error) error {
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	return Damaged("it is corrupt or truncated").
		WithFix("copy it again, or use another backup; check it", "paas backup verify FILE").Wrap(err)
}

// Reader is a backup whose state was read and verified.
type Reader struct {
	Head
	header   *codec.BackupHeader
	State    *cluster.State
	Snapshot []byte      // the state in the store's format
	parts    *partReader // nil if there is nothing else
	Rest     io.Reader   // the plaintext after the state
}

// Open decrypts a backup and reads it up to the end of the state.
func Open(passphrase cluster.Redacted, r io.Reader) (*Reader, error) {
	plain, err := identity.DecryptBackup(r, passphrase)
	if err != nil {
		return nil, err
	}
	head, err := ReadHead(plain)
	if err != nil {
		return nil, err
	}
	state := plain
	if head.Format == FullFormat {
		parts := &partReader{from: plain}
		h, err := parts.next()
		if err != nil {
			return nil, explain(err)
		}
		if h.Kind != PartState {
			return nil, Damaged("it does not start with the cluster state")
		}
		state = parts
	}
	snapshot, err := io.ReadAll(state)
	if err != nil {
		return nil, explain(fmt.Errorf("read backup: %w", err))
	}
	return readerOf(head, snapshot, plain)
}

// NewReader returns the backup that consists of head, st and the plaintext rest. It has the checks of Open.
func NewReader(head Head, st *cluster.State, rest io.Reader) (*Reader, error) {
	var snapshot bytes.Buffer
	if err := codec.WriteBackup(&snapshot, st); err != nil {
		return nil, err
	}
	return readerOf(head, snapshot.Bytes(), rest)
}

func readerOf(head Head, snapshot []byte, rest io.Reader) (*Reader, error) {
	header, st, err := codec.ReadBackup(bytes.NewReader(snapshot))
	if err != nil {
		return nil, err
	}
	b := &Reader{Head: head, header: header, State: st, Snapshot: snapshot, Rest: rest}
	if head.Format == FullFormat {
		b.parts = &partReader{from: rest}
	}
	return b, b.checkKey()
}

// PurposeCA is the encryption purpose of the key of the cluster's CA.
const PurposeCA = "settings/ca"

// checkKey decrypts the one secret that every cluster has.
func (b *Reader) checkKey() error {
	sealer, err := identity.NewSealer(b.SealKey)
	if err == nil {
		_, err = sealer.Open(b.State.Settings().CAKey, PurposeCA)
	}
	if err != nil {
		return Damaged("its encryption key does not decrypt its secrets").
			WithHint("use an older backup, from before seal.key was replaced; in a bucket, choose one with --backup ID").Wrap(err)
	}
	return nil
}

// Each calls take for every part after the state, and returns the summary of the whole backup.
func (b *Reader) Each(take func(PartHead, io.Reader) error) (*Verified, error) {
	v := &Verified{BackupHeader: *b.header}
	images := map[string]bool{} // by the digest of their manifests
	repositories := map[cluster.AppName]bool{}
	for b.parts != nil {
		h, err := b.parts.next()
		if err != nil {
			return nil, explain(fmt.Errorf("read backup: %w", err))
		}
		if h.Kind == PartEnd {
			break
		}
		switch {
		case h.Kind == PartGit:
			v.Repositories, repositories[h.App] = v.Repositories+1, true
		case h.Kind == PartImage && h.Content.Kind == cluster.ContentManifest:
			images[h.Content.Digest] = true
		}
		if h.Kind == PartImage && !h.Known {
			v.ImageBytes += h.Size
		}
		if err := take(h, b.parts); err != nil {
			return nil, explain(cmp.Or(b.parts.failure, err)) // git would only report the early end of its input
		}
	}
	if b.parts != nil {
		if n, err := io.Copy(io.Discard, io.MultiReader(b.parts, b.Rest)); err != nil || n > 0 {
			return nil, Damaged("it is truncated or has trailing data").Wrap(err)
		}
	}
	for _, owner := range Required(b.State).Repositories {
		if b.parts != nil && !repositories[owner.Name] {
			v.LostRepositories = append(v.LostRepositories, owner.Name)
		}
	}
	b.count(v, images)
	return v, nil
}

// count fills in the figures that come from the state.
func (b *Reader) count(v *Verified, images map[string]bool) {
	for app := range b.State.Apps() {
		v.Apps++
		if app.Service != nil {
			v.Services = append(v.Services, app.Name)
		}
		r, err := b.State.Release(app.Name, app.Current)
		switch {
		case err != nil: // none yet
		case images[r.Image.Digest]:
			v.Images++
		case app.Service == nil:
			v.NeedPush = append(v.NeedPush, app.Name)
		}
	}
	for e := range b.State.EventsSince(0) {
		v.NewestEvent = e.At
	}
}
