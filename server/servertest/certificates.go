package servertest

import (
	"crypto/x509"
	"math/big"
	"testing"
	"time"

	"paas/identity/identitytest"
)

// SelfSigned returns a certificate for a name and its key, in PEM.
func SelfSigned(t *testing.T, name string) (certificate, key string) {
	template := &x509.Certificate{SerialNumber: big.NewInt(7), DNSNames: []string{name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	certPEM, keyPEM := identitytest.SelfSigned(t, template)
	return string(certPEM), string(keyPEM)
}
