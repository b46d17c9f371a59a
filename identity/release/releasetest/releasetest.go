package releasetest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/crypto/ssh"

	"paas/identity/release"
)

// Release has one archive, for Linux on the CPU of the test.
type Release struct {
	Key             release.Key
	Sums, Signature string
	Name            string // of the archive
	Archive         []byte
}

// New returns a release of binary. Its signing key is derived from signer.
func New(t testing.TB, signer, version string, binary []byte) *Release {
	t.Helper()
	var archive bytes.Buffer
	zipped, _ := gzip.NewWriterLevel(&archive, gzip.NoCompression) // the level is valid
	files := tar.NewWriter(zipped)
	headerErr := files.WriteHeader(&tar.Header{Name: "paas", Mode: 0o755, Size: int64(len(binary))})
	_, err := files.Write(binary)
	if err := errors.Join(headerErr, err, files.Close(), zipped.Close()); err != nil {
		t.Fatal(err)
	}
	r := &Release{Name: release.ArchiveName(version, "linux", runtime.GOARCH), Archive: archive.Bytes()}
	r.Sums = fmt.Sprintf("%x  %s\n", sha256.Sum256(r.Archive), r.Name)
	r.Key, r.Signature = Sign(t, signer, r.Sums)
	return r
}

// Sign signs text as "ssh-keygen -Y sign" does, with a key that is derived from signer.
func Sign(t testing.TB, signer, text string) (release.Key, string) {
	t.Helper()
	seed := sha256.Sum256([]byte(signer))
	private := ed25519.NewKeyFromSeed(seed[:])
	public, err := ssh.NewPublicKey(private.Public())
	if err != nil {
		t.Fatal(err)
	}
	digest := sha512.Sum512([]byte(text))
	signed := ssh.Marshal(struct{ Namespace, Reserved, Hash, Digest string }{
		release.Namespace, "", "sha512", string(digest[:])})
	signature := ssh.Signature{Format: public.Type(), Blob: ed25519.Sign(private, append([]byte("SSHSIG"), signed...))}
	body := ssh.Marshal(struct {
		Version                   uint32
		PublicKey                 []byte
		Namespace, Reserved, Hash string
		Signature                 []byte
	}{1, public.Marshal(), release.Namespace, "", "sha512", ssh.Marshal(signature)})
	armored := pem.EncodeToMemory(&pem.Block{Type: "SSH SIGNATURE", Bytes: append([]byte("SSHSIG"), body...)})
	return release.Key(base64.StdEncoding.EncodeToString(public.Marshal())), string(armored)
}

// Dir writes the release to a new temporary directory and returns its path.
func (r *Release) Dir(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	files := map[string][]byte{r.Name: r.Archive, release.SumsFile: []byte(r.Sums), release.SignatureFile: []byte(r.Signature)}
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
