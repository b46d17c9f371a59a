package archive

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"
	"github.com/zeebo/blake3"

	"paas/cluster"
	"paas/server/data/archive/chunk"
)

// NewKey generates a key for backups, in the format of the program age.
func NewKey() (cluster.Redacted, error) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return "", fmt.Errorf("generate backup key: %w", err)
	}
	return cluster.Redacted(key.String()), nil
}

// seal compresses and encrypts the output of fill.
func seal(key *age.X25519Identity, to io.Writer, fill func(io.Writer) error) error {
	encrypted, err := age.Encrypt(to, key.Recipient())
	if err != nil {
		return err
	}
	// These settings need a few MB, which a small server can spare for each of many databases.
	compressed, err := zstd.NewWriter(encrypted, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20),
		zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return err
	}
	if err := fill(compressed); err != nil {
		return err
	}
	return errors.Join(compressed.Close(), encrypted.Close())
}

// unseal is the inverse of seal. It fails for modified or truncated data.
func unseal(key *age.X25519Identity, to io.Writer, from io.Reader) error {
	decrypted, err := age.Decrypt(from, key)
	if err != nil {
		return err
	}
	plain, err := zstd.NewReader(decrypted, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer plain.Close()
	_, err = io.Copy(to, plain)
	return err
}

// newSum returns the hash for Piece.Sum. Packs are nearly all of the data, and on most CPUs BLAKE3 is several times faster.
func newSum(kind Kind) hash.Hash {
	if kind == Pack {
		return blake3.New()
	}
	return sha256.New()
}

func sumOf(h hash.Hash) string { return hex.EncodeToString(h.Sum(nil)[:sumBytes]) }

// copyChecked copies the file of a piece, and returns chunk.ErrDamaged if it has another checksum.
func copyChecked(to io.Writer, from io.Reader, p Piece) error {
	sum := newSum(p.Kind)
	if _, err := io.Copy(io.MultiWriter(to, sum), from); err != nil {
		return err
	}
	if sumOf(sum) != p.Sum {
		return chunk.ErrDamaged
	}
	return nil
}
