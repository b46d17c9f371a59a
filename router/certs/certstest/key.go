package certstest

import (
	"testing"

	"github.com/caddyserver/certmagic"
)

// PrivateKey returns a new private key in the form that certmagic stores.
func PrivateKey(t testing.TB) []byte {
	t.Helper()
	key, err := certmagic.StandardKeyGenerator{KeyType: certmagic.P256}.GenerateKey()
	if err != nil {
		t.Fatal(err)
	}
	pem, err := certmagic.PEMEncodePrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return pem
}
