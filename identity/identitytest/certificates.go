package identitytest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"net"
	"testing"
	"time"

	"paas/cluster"
	"paas/identity"
)

// Authority returns a new CA.
func Authority(t testing.TB, name string) *identity.Authority {
	t.Helper()
	ca, err := identity.NewAuthority(name, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

// Node returns a new identity that ca has signed.
func Node(t testing.TB, ca *identity.Authority, id cluster.NodeID, role identity.Role, ips ...net.IP) *identity.Node {
	t.Helper()
	node, err := ca.NewNode(id, role, ips, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return node
}

// SelfSigned returns a certificate with the fields of template, and its new P-256 key.
func SelfSigned(t testing.TB, template *x509.Certificate) (certPEM, keyPEM []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})
}
