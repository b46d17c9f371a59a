package identity

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/crypto/argon2"

	"paas/cluster"
)

const (
	// hashKiB, hashPasses and hashLanes are argon2id parameters that OWASP recommends and that fit a host with 512 MB.
	hashKiB, hashPasses, hashLanes = 19 << 10, 2, 1
	// maxConcurrentHashes limits the concurrent hashes, and so their memory, however many users log in.
	maxConcurrentHashes = 2

	saltBytes, keyBytes = 16, 32

	// hashFormat is the standard format of argon2's tools. The last verb is the salt and the key, separated by $.
	hashFormat = "$argon2id$v=%d$m=%d,t=%d,p=%d$%s"
)

// Passwords hashes and verifies passwords, a few at a time. It is safe for concurrent use.
type Passwords struct {
	slots chan struct{} // a semaphore for concurrent hashes
	dummy string        // a hash that matches no password
}

// NewPasswords returns a Passwords. It starts no goroutine.
func NewPasswords() *Passwords {
	noise := make([]byte, saltBytes+keyBytes)
	_, _ = rand.Read(noise) // never fails: crypto/rand aborts the process instead
	return &Passwords{slots: make(chan struct{}, maxConcurrentHashes), dummy: encodeHash(noise[:saltBytes], noise[saltBytes:])}
}

// Hash returns the stored form of a password. It fails only if ctx ends while it waits for other hashes.
func (p *Passwords) Hash(ctx context.Context, password cluster.Redacted) (string, error) {
	salt := make([]byte, saltBytes)
	_, _ = rand.Read(salt) // never fails
	key, err := p.derive(ctx, password, salt, hashKiB, hashPasses, hashLanes)
	if err != nil {
		return "", err
	}
	return encodeHash(salt, key), nil
}

// Matches reports whether password matches hash. An empty hash matches nothing, but takes as long to check. It returns
// an error if ctx ends first, or if hash is not in the format of Hash.
func (p *Passwords) Matches(ctx context.Context, hash string, password cluster.Redacted) (bool, error) {
	known := hash != ""
	if !known {
		hash = p.dummy
	}
	var version, memory, passes uint32
	var lanes uint8
	var rest string
	if _, err := fmt.Sscanf(hash, hashFormat, &version, &memory, &passes, &lanes, &rest); err != nil ||
		version != argon2.Version {
		return false, errors.New("read password hash: unknown format")
	}
	first, last, _ := strings.Cut(rest, "$")
	salt, saltErr := base64.RawStdEncoding.DecodeString(first)
	want, keyErr := base64.RawStdEncoding.DecodeString(last)
	if err := errors.Join(saltErr, keyErr); err != nil || len(salt) != saltBytes || len(want) != keyBytes {
		return false, errors.New("read password hash: corrupt")
	}
	key, err := p.derive(ctx, password, salt, memory, passes, lanes)
	if err != nil {
		return false, err
	}
	return subtle.ConstantTimeCompare(key, want) == 1 && known, nil
}

func encodeHash(salt, key []byte) string {
	return fmt.Sprintf(hashFormat, argon2.Version, hashKiB, hashPasses, hashLanes,
		base64.RawStdEncoding.EncodeToString(salt)+"$"+base64.RawStdEncoding.EncodeToString(key))
}

// derive computes the key once the semaphore has a free slot.
func (p *Passwords) derive(
	ctx context.Context, password cluster.Redacted, salt []byte, memory, passes uint32, lanes uint8,
) ([]byte, error) {
	select {
	case p.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, cluster.Errorf(cluster.KindUnavailable, "busy", "the password could not be checked").
			Because("too many sign-ins are in progress").WithHint("try again in a few seconds").Wrap(ctx.Err())
	}
	defer func() { <-p.slots }()
	return argon2.IDKey([]byte(password.Reveal()), salt, passes, memory, lanes, keyBytes), nil
}
