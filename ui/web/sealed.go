package web

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"

	"paas/cluster"
	"paas/identity"
)

// sealer derives its key from the session's token, which reaches every server but is in no page.
func (v *Visit) sealer() (*identity.Sealer, error) {
	key, err := hkdf.Key(sha256.New, []byte(v.session.Reveal()), nil, "hidden fields", sha256.Size)
	if err != nil {
		return nil, err
	}
	return identity.NewSealer(key)
}

// Seal encrypts a secret for a hidden field. Only this session can unseal it, and only for the same purpose.
// An empty secret stays empty.
func (v *Visit) Seal(secret cluster.Redacted, purpose string) (string, error) {
	s, err := v.sealer()
	if err != nil || secret == "" {
		return "", err
	}
	sealed, err := s.Seal([]byte(secret.Reveal()), purpose)
	return base64.RawURLEncoding.EncodeToString(sealed.Box), err
}

// Unseal decrypts the result of Seal.
func (v *Visit) Unseal(text, purpose string) (cluster.Redacted, error) {
	s, err := v.sealer()
	if err != nil || text == "" {
		return "", err
	}
	box, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return "", err
	}
	secret, err := s.Open(cluster.Secret{Key: s.KeyID(), Box: box}, purpose)
	return cluster.Redacted(secret), err
}
