package chunk

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"math/rand/v2"
	"sync"

	"github.com/restic/chunker"
	"github.com/zeebo/blake3"
)

// Keys holds the keys of one archive. It is safe for concurrent use.
type Keys struct {
	cipher cipher.AEAD
	naming []byte
	// polynomial decides where chunks end. Finding it takes a while, and small streams do not need it.
	polynomial func() (chunker.Pol, error)
}

const keyBytes = 32

// NewKeys derives the keys of an archive from the cluster's backup key.
func NewKeys(backupKey, archive string) (*Keys, error) {
	derived, err := hkdf.Key(sha256.New, []byte(backupKey), []byte(archive), "paas chunks 1", 3*keyBytes)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(derived[:keyBytes])
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	return &Keys{cipher: aead, naming: derived[keyBytes : 2*keyBytes], polynomial: sync.OnceValues(func() (chunker.Pol, error) {
		return chunker.DerivePolynomial(rand.NewChaCha8([keyBytes]byte(derived[2*keyBytes:])))
	})}, err
}

// ID is the keyed hash of a chunk's content.
type ID [16]byte

// namer computes IDs. It is not safe for concurrent use.
type namer struct{ hash *blake3.Hasher }

func (k *Keys) namer() namer {
	hash, _ := blake3.NewKeyed(k.naming) // it fails only for a key of another size
	return namer{hash}
}

func (n namer) idOf(content []byte) ID {
	n.hash.Reset()
	_, _ = n.hash.Write(content) // never fails
	return ID(n.hash.Sum(nil))
}
