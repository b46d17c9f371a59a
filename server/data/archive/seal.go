package archive

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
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
	//lint:ignore SA1019 Released versions of paas must be able to read the key, and they know only this kind.
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return "", fmt.Errorf("generate backup key: %w", err)
	}
	return cluster.Redacted(key.String()), nil
}

// wrapper is seal or encrypt.
type wrapper func(key *age.X25519Identity, to io.Writer, fill func(io.Writer) error) error

// encrypt encrypts the output of fill.
func encrypt(key *age.X25519Identity, to io.Writer, fill func(io.Writer) error) error {
	encrypted, err := age.Encrypt(to, key.Recipient())
	if err != nil {
		return err
	}
	if err := fill(encrypted); err != nil {
		return err
	}
	return encrypted.Close()
}

// seal compresses and encrypts the output of fill.
func seal(key *age.X25519Identity, to io.Writer, fill func(io.Writer) error) error {
	return encrypt(key, to, func(encrypted io.Writer) error {
		// These settings need a few MB, which a small server can spare for each of many databases.
		compressed, err := zstd.NewWriter(encrypted, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20),
			zstd.WithEncoderLevel(zstd.SpeedFastest))
		if err != nil {
			return err
		}
		if err := fill(compressed); err != nil {
			return err
		}
		return compressed.Close()
	})
}

// unseal is the inverse of seal. It fails for modified or truncated data.
func unseal(key *age.X25519Identity, to io.Writer, from io.Reader) error {
	decrypted, err := age.Decrypt(from, key)
	if err != nil {
		return err
	}
	return decompress(to, decrypted)
}

func decompress(to io.Writer, frames io.Reader) error {
	plain, err := zstd.NewReader(frames, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer plain.Close()
	_, err = io.Copy(to, plain)
	return err
}

// decrypt is the inverse of encrypt, for a file in memory.
func decrypt(key *age.X25519Identity, file []byte) ([]byte, error) {
	decrypted, err := age.Decrypt(bytes.NewReader(file), key)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(decrypted)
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
