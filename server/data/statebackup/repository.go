package statebackup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/cluster"
	"paas/server/data/archive"
	"paas/server/data/backupfile"
	"paas/store/codec"
)

// Storage is a bucket.
type Storage interface {
	archive.Location
	// Folders returns the names of the folders that begin with prefix.
	Folders(ctx context.Context, prefix string) ([]string, error)
}

// Repository holds the backups that one key opens.
type Repository struct {
	Storage Storage
	Key     cluster.Redacted
}

const (
	folderPrefix = "cluster-"
	statePrefix  = "state."
	partPrefix   = "part."
)

// Backup describes one backup.
type Backup struct {
	// ID names it for users.
	ID string    `json:"id"`
	At time.Time `json:"at"`
	// RestoredAt is the restore time of the cluster that made the backup; zero for the original.
	RestoredAt time.Time `json:"restored_at,omitzero"`
	// Fingerprint is the argument of Writer.Commit.
	Fingerprint string `json:"-"`

	piece archive.Piece
	// lead is the time by which At is ahead of a later backup, because the clock was wrong.
	lead time.Duration
}

// correctedAt returns the latest time at which the backup can have been made.
func (b Backup) correctedAt() time.Time { return b.At.Add(-b.lead) }

// timeOf returns the time at which a piece was written, by its writer's clock.
func timeOf(p archive.Piece) time.Time { return time.UnixMilli(cmp.Or(p.After, p.Until)).UTC() }

// part is an entry of a backup's list.
type part struct {
	Head  []byte
	Piece archive.Piece
}

// hide returns a name that reveals nothing about text without the key.
func (r Repository) hide(text string) string {
	mac := hmac.New(sha256.New, []byte(r.Key.Reveal()))
	mac.Write([]byte(text))
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

func (r Repository) prefix() string { return folderPrefix + r.hide("folder")[:16] + "-" }

func (r Repository) vault(restoredAt time.Time) (*archive.Vault, error) {
	generation := "0"
	if !restoredAt.IsZero() {
		generation = strconv.FormatInt(restoredAt.UnixMilli(), 10)
	}
	return archive.NewVault(r.Storage, cluster.ArchiveID(r.prefix()+generation), r.Key)
}

// List returns the backups of all generations, the oldest first. foreign is true if the bucket has backups for
// another key.
func (r Repository) List(ctx context.Context) (all []Backup, foreign bool, err error) {
	folders, err := r.Storage.Folders(ctx, folderPrefix)
	if err != nil {
		return nil, false, fmt.Errorf("list the bucket: %w", err)
	}
	for _, folder := range folders {
		generation, err := strconv.ParseInt(strings.TrimPrefix(folder, r.prefix()), 10, 64)
		if err != nil {
			foreign = true
			continue
		}
		var restoredAt time.Time
		if generation != 0 {
			restoredAt = time.UnixMilli(generation).UTC()
		}
		vault, err := r.vault(restoredAt)
		if err != nil {
			return nil, false, err
		}
		pieces, err := vault.List(ctx)
		if err != nil {
			return nil, false, fmt.Errorf("list the bucket: %w", err)
		}
		all = append(all, backupsAmong(pieces, restoredAt)...)
	}
	slices.SortStableFunc(all, func(a, b Backup) int {
		return cmp.Or(a.correctedAt().Compare(b.correctedAt()), a.RestoredAt.Compare(b.RestoredAt))
	})
	return all, foreign, nil
}

func backupsAmong(pieces archive.Pieces, restoredAt time.Time) (all []Backup) {
	for _, p := range pieces {
		if fingerprint, ok := strings.CutPrefix(p.Cursor, statePrefix); ok {
			all = append(all, Backup{ID: timeOf(p).Format("20060102-150405.000"), At: timeOf(p), RestoredAt: restoredAt,
				Fingerprint: fingerprint, piece: p})
		}
	}
	for i := len(all) - 2; i >= 0; i-- {
		all[i].lead = max(0, all[i].At.Sub(all[i+1].correctedAt()))
	}
	return all
}

// Contents is a backup whose state was read.
type Contents struct {
	State []byte
	parts []part
	vault *archive.Vault
}

// Open reads the state of a backup.
func (r Repository) Open(ctx context.Context, b Backup) (*Contents, error) {
	vault, err := r.vault(b.RestoredAt)
	if err != nil {
		return nil, err
	}
	var file bytes.Buffer
	if err := vault.Read(ctx, b.piece, &file); err != nil {
		return nil, err
	}
	list, state, _ := bytes.Cut(file.Bytes(), []byte("\n"))
	c := &Contents{State: state, vault: vault}
	if err := json.Unmarshal(list, &c.parts); err != nil {
		return nil, fmt.Errorf("read the parts of backup %s: %w", b.ID, err)
	}
	return c, nil
}

// Decode returns the state of a backup that a server has written, and the head with its keys.
func (c *Contents) Decode() (backupfile.Head, *cluster.State, error) {
	file := bytes.NewReader(c.State)
	head, err := backupfile.ReadHead(file)
	if err != nil {
		return head, nil, err
	}
	_, st, err := codec.ReadBackup(file)
	return head, st, err
}

// WriteParts writes the parts in the order in which they were added, as they follow the state in a backup file.
func (c *Contents) WriteParts(ctx context.Context, w io.Writer) error {
	out := backupfile.NewPartWriter(w)
	for _, p := range c.parts {
		var h backupfile.PartHead
		if err := cbor.Unmarshal(p.Head, &h); err != nil {
			return backupfile.Damaged("part of it cannot be read").Wrap(err)
		}
		if err := out.WritePart(h, func(w io.Writer) error { return c.vault.Read(ctx, p.Piece, w) }); err != nil {
			return err
		}
	}
	return out.WritePart(backupfile.PartHead{Kind: backupfile.PartEnd}, nil)
}
