package identity

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

// made is a certificate with its key.
type made struct {
	cert *x509.Certificate
	key  crypto.Signer
}

func (m made) pem() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: m.cert.Raw})
}

func block(t testing.TB, kind string, der []byte, err error) []byte {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

// sign makes a certificate of the issuer; a zero issuer signs itself.
func sign(t testing.TB, issuer made, key crypto.Signer, change func(*x509.Certificate)) made {
	t.Helper()
	now := time.Now()
	template := &x509.Certificate{SerialNumber: big.NewInt(now.UnixNano()), Subject: pkix.Name{CommonName: "ours"},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(90 * 24 * time.Hour)}
	change(template)
	if issuer.cert == nil {
		issuer = made{template, key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.cert, key.Public(), issuer.key)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return made{cert, key}
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func authority(name string) func(*x509.Certificate) {
	return func(c *x509.Certificate) {
		c.Subject.CommonName, c.IsCA, c.BasicConstraintsValid, c.KeyUsage = name, true, true, x509.KeyUsageCertSign
	}
}

func forHosts(names ...string) func(*x509.Certificate) {
	return func(c *x509.Certificate) { c.DNSNames = names }
}

func TestParseUpload(t *testing.T) {
	root := sign(t, made{}, newKey(t), authority("Root"))
	middle := sign(t, root, newKey(t), authority("Middle"))
	ec := newKey(t)
	leaf := sign(t, middle, ec, forHosts("*.shop.example.com", "Shop.example.com", "localhost"))
	pkcs8, err := x509.MarshalPKCS8PrivateKey(ec)
	key8 := block(t, "PRIVATE KEY", pkcs8, err)
	sec1, err := x509.MarshalECPrivateKey(ec)
	keyEC := block(t, "EC PRIVATE KEY", sec1, err)
	join := func(parts ...[]byte) []byte { return bytes.Join(parts, []byte("\n")) }
	crlf := func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("\n"), []byte("\r\n")) }
	for name, files := range map[string][][]byte{
		"chain and key":       {join(leaf.pem(), middle.pem()), key8},
		"wrong order":         {join(root.pem(), middle.pem(), leaf.pem()), keyEC},
		"all in one":          {join(key8, leaf.pem(), middle.pem())},
		"the same file twice": {join(key8, leaf.pem(), middle.pem()), join(key8, leaf.pem(), middle.pem())},
		"files swapped":       {key8, join(leaf.pem(), middle.pem())},
		"Windows' line ends":  {crlf(join(leaf.pem(), middle.pem())), crlf(keyEC)},
		"a byte order mark":   {append([]byte("\ufeff"), join(leaf.pem(), middle.pem())...), append([]byte("\ufeff"), key8...)},
		"text between":        {join([]byte("subject=shop\n"), leaf.pem(), []byte("issuer=Middle\n"), middle.pem()), key8},
		"parameters of the EC": {join(leaf.pem(), middle.pem()),
			join(pem.EncodeToMemory(&pem.Block{Type: "EC PARAMETERS", Bytes: []byte{6, 8}}), keyEC)},
	} {
		up, err := ParseUpload(time.Now(), files...)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if want := string(leaf.pem()) + string(middle.pem()); up.Chain != want || up.MissingChain {
			t.Errorf("%s: the chain is not the leaf and its issuer", name)
		}
		if !slices.Equal(up.Names, []cluster.Hostname{"*.shop.example.com", "shop.example.com"}) || up.Issuer != "Middle" {
			t.Errorf("%s: %v of %s", name, up.Names, up.Issuer)
		}
	}
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	alone := sign(t, middle, rsaKey, forHosts("a.example.com"))
	up, err := ParseUpload(time.Now(), alone.pem(), block(t, "RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rsaKey), nil))
	if err != nil || !up.MissingChain {
		t.Errorf("RSA without its chain: %+v, %v", up, err)
	}
}

func TestUnusableUploadsAreRejected(t *testing.T) {
	key := newKey(t)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	keyPEM := block(t, "PRIVATE KEY", der, err)
	good := sign(t, made{}, key, forHosts("a.example.com"))
	other, err := x509.MarshalPKCS8PrivateKey(newKey(t))
	for name, c := range map[string]struct {
		files [][]byte
		want  string
	}{
		"nothing":             {nil, "no certificate"},
		"no key":              {[][]byte{good.pem()}, "no private key"},
		"another key":         {[][]byte{good.pem(), block(t, "PRIVATE KEY", other, err)}, "does not match"},
		"encrypted, PKCS#8":   {[][]byte{good.pem(), block(t, "ENCRYPTED PRIVATE KEY", der, nil)}, "encrypted with a passphrase"},
		"encrypted, older":    {[][]byte{good.pem(), []byte("-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nAAAA\n-----END RSA PRIVATE KEY-----\n")}, "encrypted with a passphrase"},
		"binary":              {[][]byte{good.cert.Raw, keyPEM}, "binary"},
		"PKCS#7":              {[][]byte{block(t, "PKCS7", []byte("x"), nil), keyPEM}, "PKCS#7"},
		"a request":           {[][]byte{block(t, "CERTIFICATE REQUEST", []byte("x"), nil), keyPEM}, "a certificate signing request"},
		"garbage key":         {[][]byte{good.pem(), block(t, "PRIVATE KEY", []byte("x"), nil)}, "key cannot be parsed"},
		"garbage certificate": {[][]byte{block(t, "CERTIFICATE", []byte("x"), nil), keyPEM}, "cannot be parsed"},
		"expired": {[][]byte{sign(t, made{}, key, func(c *x509.Certificate) {
			c.DNSNames, c.NotAfter = []string{"a.example.com"}, time.Now().Add(-time.Minute)
		}).pem(), keyPEM}, "it expired"},
		"not yet good": {[][]byte{sign(t, made{}, key, func(c *x509.Certificate) {
			c.DNSNames, c.NotBefore = []string{"a.example.com"}, time.Now().Add(time.Hour)
		}).pem(), keyPEM}, "not valid until"},
		"a common name only": {[][]byte{sign(t, made{}, key, func(*x509.Certificate) {}).pem(), keyPEM}, "has no domain"},
		"no name to route":   {[][]byte{sign(t, made{}, key, forHosts("localhost")).pem(), keyPEM}, "none of its names"},
		"for clients": {[][]byte{sign(t, made{}, key, func(c *x509.Certificate) {
			c.DNSNames, c.ExtKeyUsage = []string{"a.example.com"}, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
		}).pem(), keyPEM}, "not valid for server authentication"},
	} {
		_, err := ParseUpload(time.Now(), c.files...)
		if err == nil || !strings.Contains(err.Error(), c.want) || cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func FuzzParseUpload(f *testing.F) {
	key := newKey(f)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	f.Add(sign(f, made{}, key, forHosts("a.example.com")).pem(), block(f, "PRIVATE KEY", der, err))
	f.Fuzz(func(t *testing.T, cert, key []byte) {
		up, err := ParseUpload(time.Now(), cert, key)
		if err != nil {
			return
		}
		up.Key = cluster.Secret{Key: "k", Box: up.KeyPEM}
		if err := up.Validate(); err != nil {
			t.Errorf("accepted, and cannot be kept: %v", err)
		}
	})
}
