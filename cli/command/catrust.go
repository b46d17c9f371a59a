package command

import (
	"bytes"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"encoding/binary"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"paas/cli/display"
	"paas/internal/atomicfile"
)

// GIT_SSL_CAINFO in somebody's environment beats the repository's own
// http.sslCAInfo, and corporate networks set it. A directory of authorities is
// asked beside it: GnuTLS reads every file there, OpenSSL the one that is named
// after the hash of its subject.

func (s Settings) caDir(name string) string { return filepath.Join(s.Dir, "ca", name+".d") }

// WriteAuthority stores a context's CA as a file and as a directory. A concurrent reader finds the old CA or the new
// one, because a client without any would trust the system's roots.
func (s Settings) WriteAuthority(name, authority string) error {
	if authority == "" {
		return s.dropAuthority(name)
	}
	if err := atomicfile.Write(s.CAFile(name), []byte(authority), 0o644); err != nil {
		return err
	}
	if err := os.MkdirAll(s.caDir(name), 0o755); err != nil {
		return fmt.Errorf("save the CA certificate: %w", err)
	}
	file := "authority.pem"
	if hash, err := subjectHash(authority); err == nil {
		file = hash + ".0" // a form of subject that we cannot hash is still read by GnuTLS
	}
	if err := atomicfile.Write(filepath.Join(s.caDir(name), file), []byte(authority), 0o644); err != nil {
		return err
	}
	return s.dropOthers(name, file)
}

// dropOthers leaves but one file in a context's directory of authorities.
func (s Settings) dropOthers(name, keep string) error {
	files, err := os.ReadDir(s.caDir(name))
	for _, f := range files {
		if err == nil && f.Name() != keep {
			err = RemoveFile(filepath.Join(s.caDir(name), f.Name()))
		}
	}
	if err != nil {
		return fmt.Errorf("remove the previous CA certificate: %w", err)
	}
	return nil
}

// CheckGitTrust checks that git will trust the target's CA. Git's environment variables override the repository's
// configuration, and both together disable it.
func (in *Invocation) CheckGitTrust(t *Target) display.Finding {
	file, dir := in.Env("GIT_SSL_CAINFO") != "", in.Env("GIT_SSL_CAPATH") != ""
	switch {
	case t.CAFile == "" || !file:
	case t.CADir == "":
		return display.Warning("git trust", "in this shell: unset GIT_SSL_CAINFO",
			"git push will not trust %s: GIT_SSL_CAINFO is set and overrides the repository's CA", t.Server)
	case dir:
		return display.Warning("git trust", "in this shell: unset GIT_SSL_CAPATH",
			"git push will not trust %s: GIT_SSL_CAINFO and GIT_SSL_CAPATH are set and override the repository's CA", t.Server)
	}
	return display.Fine("git trust", "git push trusts %s", t.Server)
}

func (s Settings) dropAuthority(name string) error {
	if err := os.RemoveAll(s.caDir(name)); err != nil {
		return fmt.Errorf("remove the CA certificate: %w", err)
	}
	return RemoveFile(s.CAFile(name))
}

// subjectHash is OpenSSL's X509_NAME_hash: the first four bytes of the SHA-1 of
// the subject in its canonical form, in which values are UTF-8, lower case and
// single-spaced, and the outer SEQUENCE is left out. It is a file name and
// protects nothing.
func subjectHash(certificate string) (string, error) {
	block, _ := pem.Decode([]byte(certificate))
	if block == nil {
		return "", fmt.Errorf("no certificate")
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return "", err
	}
	var names []asn1.RawValue
	if _, err := asn1.Unmarshal(cert.RawSubject, &names); err != nil {
		return "", err
	}
	var canonical bytes.Buffer
	for _, name := range names {
		set, err := canonicalName(name.Bytes)
		if err != nil {
			return "", err
		}
		canonical.Write(set)
	}
	sum := sha1.Sum(canonical.Bytes())
	return fmt.Sprintf("%08x", binary.LittleEndian.Uint32(sum[:4])), nil
}

// canonicalName rewrites one relative name of a single attribute.
func canonicalName(der []byte) ([]byte, error) {
	var attribute struct {
		Type  asn1.ObjectIdentifier
		Value string
	}
	if rest, err := asn1.Unmarshal(der, &attribute); err != nil || len(rest) > 0 {
		return nil, fmt.Errorf("unsupported certificate subject: %w", err)
	}
	value := strings.ToLower(strings.Join(strings.Fields(attribute.Value), " "))
	inner, err := asn1.Marshal(struct {
		Type  asn1.ObjectIdentifier
		Value string `asn1:"utf8"`
	}{attribute.Type, value})
	if err != nil {
		return nil, err
	}
	return asn1.Marshal(asn1.RawValue{Class: asn1.ClassUniversal, Tag: asn1.TagSet, IsCompound: true, Bytes: inner})
}

// FingerprintOf is "sha256:" and the hash of the certificate, as login takes it.
func FingerprintOf(certificate string) (string, error) {
	block, _ := pem.Decode([]byte(certificate))
	if block == nil {
		return "", errors.New("the CA certificate is not valid PEM")
	}
	sum := sha256.Sum256(block.Bytes)
	return "sha256:" + hex.EncodeToString(sum[:]), nil
}
