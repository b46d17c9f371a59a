package identity

import (
	"bytes"
	"crypto"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
)

// Upload is a certificate and its key, parsed from an operator's files.
type Upload struct {
	cluster.Certificate // without Key
	// KeyPEM is the private key (PKCS#8).
	KeyPEM []byte
	// MissingChain is set if the certificate came without intermediates and is not self-signed. Some clients will be
	// unable to verify it.
	MissingChain bool
}

// ParseUpload reads a certificate, its chain and its key from PEM files, in any order and any distribution over the
// files. It rejects certificates that clients would reject.
func ParseUpload(now time.Time, files ...[]byte) (*Upload, error) {
	certs, keys, err := readPEM(files)
	if err != nil {
		return nil, err
	}
	if len(certs) == 0 {
		return nil, refused("the files contain no certificate").
			WithFix("pass the certificate and key in PEM format", "paas certs add cert.pem key.pem")
	}
	if len(keys) == 0 {
		return nil, refused("the files contain no private key").
			WithFix("pass the certificate's private key", "paas certs add cert.pem key.pem")
	}
	leaf, key := match(certs, keys)
	if leaf == nil {
		return nil, refused("the key does not match the certificate").
			WithHint("compare: openssl x509 -in cert.pem -noout -pubkey; openssl pkey -in key.pem -pubout")
	}
	if err := checkLeaf(leaf, now); err != nil {
		return nil, err
	}
	return buildUpload(leaf, key, certs)
}

func refused(why string) *cluster.Error {
	return cluster.Invalid("certificate", "the certificate cannot be used").Because("%s", why)
}

// readPEM returns the certificates and keys in the files, without duplicate certificates.
func readPEM(files [][]byte) (certs []*x509.Certificate, keys []crypto.Signer, err error) {
	for _, text := range files {
		text = bytes.TrimPrefix(text, []byte("\ufeff")) // added by Windows editors
		if len(text) > 0 && text[0] == 0x30 {
			return nil, nil, refused("a file is binary (DER or PKCS#12), not PEM").
				WithHint("convert it: openssl pkcs12 -in file.pfx -nodes -out all.pem\nor: openssl x509 -inform der -in file.cer -out cert.pem")
		}
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			switch {
			case block.Type == "CERTIFICATE" || block.Type == "TRUSTED CERTIFICATE" || block.Type == "X509 CERTIFICATE":
				c, err := x509.ParseCertificate(block.Bytes)
				if err != nil {
					return nil, nil, refused("a certificate cannot be parsed: " + err.Error())
				}
				if !slices.ContainsFunc(certs, c.Equal) {
					certs = append(certs, c)
				}
			case block.Type == "PKCS7" || block.Type == "CMS":
				return nil, nil, refused("a file is a PKCS#7 bundle").
					WithHint("convert it: openssl pkcs7 -in chain.p7b -print_certs -out chain.pem")
			case strings.HasSuffix(block.Type, "CERTIFICATE REQUEST"):
				return nil, nil, refused("a file contains a certificate signing request (CSR), not a certificate").
					WithHint("send the request to a CA, and upload the certificate that it issues")
			case strings.HasSuffix(block.Type, "PRIVATE KEY"):
				k, err := readKey(block)
				if err != nil {
					return nil, nil, err
				}
				keys = append(keys, k)
			}
		}
	}
	return certs, keys, nil
}

// readKey parses PKCS#8, PKCS#1 and EC keys, regardless of the block's type.
func readKey(block *pem.Block) (crypto.Signer, error) {
	if block.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED") {
		return nil, refused("the key is encrypted with a passphrase").
			WithHint("decrypt it first: openssl pkey -in key.pem -out plain.pem")
	}
	if k, err := x509.ParsePKCS8PrivateKey(block.Bytes); err == nil {
		if signer, ok := k.(crypto.Signer); ok {
			return signer, nil
		}
		return nil, refused("the key cannot be used for signing").WithHint("use an ECDSA or RSA key")
	}
	if k, err := x509.ParsePKCS1PrivateKey(block.Bytes); err == nil {
		return k, nil
	}
	k, err := x509.ParseECPrivateKey(block.Bytes)
	if err != nil {
		return nil, refused("the key cannot be parsed").WithHint("check it: openssl pkey -in key.pem -noout -check")
	}
	return k, nil
}

// match finds the certificate and the key that belong together.
func match(certs []*x509.Certificate, keys []crypto.Signer) (*x509.Certificate, crypto.Signer) {
	for _, c := range certs {
		for _, k := range keys {
			if pub, ok := k.Public().(interface{ Equal(crypto.PublicKey) bool }); ok && pub.Equal(c.PublicKey) {
				return c, k
			}
		}
	}
	return nil, nil
}

// checkLeaf returns an error if clients would reject the certificate.
func checkLeaf(leaf *x509.Certificate, now time.Time) error {
	switch {
	case now.After(leaf.NotAfter):
		return refused("it expired at " + format.Minute(leaf.NotAfter)).WithHint("get a new one from its CA")
	case now.Add(skew).Before(leaf.NotBefore):
		return refused("it is not valid until " + format.Minute(leaf.NotBefore))
	case len(leaf.DNSNames) == 0:
		return refused("it has no domain in its subject alternative names").
			WithHint("browsers ignore the common name: request a certificate with subject alternative names")
	case len(leaf.ExtKeyUsage) > 0 && !slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageServerAuth) &&
		!slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageAny):
		return refused("it is not valid for server authentication")
	}
	return nil
}

// buildUpload orders the chain and checks that crypto/tls accepts it.
func buildUpload(leaf *x509.Certificate, key crypto.Signer, certs []*x509.Certificate) (*Upload, error) {
	chain := []*x509.Certificate{leaf}
	for last := leaf; !selfSigned(last); {
		i := slices.IndexFunc(certs, func(c *x509.Certificate) bool {
			return !slices.Contains(chain, c) && last.CheckSignatureFrom(c) == nil
		})
		if i < 0 {
			break
		}
		last = certs[i]
		if !selfSigned(last) { // clients have the root, or do not trust it anyway
			chain = append(chain, last)
		}
	}
	out := &Upload{MissingChain: len(chain) == 1 && len(certs) == 1 && !selfSigned(leaf)}
	var text bytes.Buffer
	hash := sha256.New()
	for _, c := range chain {
		hash.Write(c.Raw)
		if err := pem.Encode(&text, &pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}); err != nil {
			return nil, err
		}
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	out.KeyPEM = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	if _, err := tls.X509KeyPair(text.Bytes(), out.KeyPEM); err != nil {
		return nil, refused(err.Error())
	}
	out.Certificate = cluster.Certificate{ID: cluster.CertificateID(hex.EncodeToString(hash.Sum(nil))[:12]), Chain: text.String(),
		Issuer: IssuerName(leaf), NotBefore: leaf.NotBefore.UTC(), NotAfter: leaf.NotAfter.UTC()}
	for _, name := range leaf.DNSNames {
		host := cluster.Hostname(strings.ToLower(strings.TrimSuffix(name, ".")))
		if host.ValidateRoute() == nil { // "localhost" is often among them, and is never routed
			out.Names = append(out.Names, host)
		}
	}
	if len(out.Names) == 0 {
		return nil, refused("none of its names can be routed: " + strings.Join(leaf.DNSNames, ", "))
	}
	slices.Sort(out.Names)
	out.Names = slices.Compact(out.Names)
	return out, nil
}

func selfSigned(c *x509.Certificate) bool {
	return bytes.Equal(c.RawIssuer, c.RawSubject) &&
		c.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}

// IssuerName returns the name of c's issuer as one printable line.
func IssuerName(c *x509.Certificate) string {
	name := c.Issuer.CommonName
	if len(c.Issuer.Organization) > 0 && !strings.Contains(name, c.Issuer.Organization[0]) {
		name = strings.TrimSpace(c.Issuer.Organization[0] + " " + name)
	}
	if cluster.ValidateLine("issuer", name) != nil {
		return "unnamed"
	}
	return name
}
