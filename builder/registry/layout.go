package registry

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"paas/cluster"
	"paas/internal/atomicfile"
)

// The folders below the root. The first two have the layout of CNCF Distribution, which older versions of paas embed.
const (
	blobsDir        = "docker/registry/v2/blobs/sha256"
	repositoriesDir = "docker/registry/v2/repositories"
	incomingDir     = "incoming" // files that are being written
	indexDir        = "diffids"  // the blob of each SharedLayer
)

// The folders of a repository. A link is a file that holds a digest.
const (
	layersDir    = "_layers/sha256"              // HEX/link
	revisionsDir = "_manifests/revisions/sha256" // HEX/link
	tagsDir      = "_manifests/tags"             // TAG/current/link
	uploadsDir   = "_uploads"                    // ID/data
)

const digestPrefix = "sha256:"

var (
	digestRE = cluster.Pattern(`^sha256:[0-9a-f]{64}$`)
	tagRE    = cluster.Pattern(`^\w[\w.-]{0,127}$`)
)

func hexOf(digest string) string { return strings.TrimPrefix(digest, digestPrefix) }

func digestOf(data []byte) string { return fmt.Sprintf("%s%x", digestPrefix, sha256.Sum256(data)) }

// valid reports whether the names in c are safe in a path.
func valid(c cluster.Content) bool {
	parsed, ok := cluster.ParseContent(c.Path())
	return ok && parsed == c
}

func validRepository(name string) bool {
	return valid(cluster.Content{Repository: name, Digest: digestOf(nil)})
}

// file returns the path of content, which all repositories share.
func (s *contents) file(c cluster.Content) string {
	hex := hexOf(c.Digest)
	return filepath.Join(s.root, blobsDir, hex[:2], hex, "data")
}

func (s *contents) inRepository(name string, path ...string) string {
	return filepath.Join(s.root, repositoriesDir, name, filepath.Join(path...))
}

// linkFile returns the path of the link that makes content part of its repository.
func (s *contents) linkFile(c cluster.Content) string {
	if c.Kind == cluster.ContentManifest {
		return s.inRepository(c.Repository, revisionsDir, hexOf(c.Digest), "link")
	}
	return s.inRepository(c.Repository, layersDir, hexOf(c.Digest), "link")
}

func (s *contents) tagFile(repository, tag string) string {
	return s.inRepository(repository, tagsDir, tag, "current", "link")
}

// link adds stored content to its repository.
func (s *contents) link(c cluster.Content) error { return s.writeLink(s.linkFile(c), c.Digest) }

// readLink returns the digest in a link, or "" if the link is missing or damaged.
func readLink(path string) (string, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !digestRE().Match(data) {
		return "", nil
	}
	return string(data), err
}

func (s *contents) writeLink(path, digest string) error {
	if old, err := readLink(path); err == nil && old == digest {
		return nil
	}
	return s.writeFile(path, strings.NewReader(digest))
}

// write stores content if body has its digest and size.
func (s *contents) write(c cluster.Content, body io.Reader, size int64) error {
	return s.writeFile(s.file(c), c.Verified(body, size))
}

// writeFile replaces a file atomically and durably.
func (s *contents) writeFile(path string, body io.Reader) error {
	f, err := s.create()
	if err != nil {
		return err
	}
	defer f.Discard()
	if _, err := io.Copy(f, body); err != nil {
		return err
	}
	return withParents(path, f.Commit)
}

// create returns a temporary file, which forgetUploads removes after a crash.
func (s *contents) create() (f *atomicfile.File, err error) {
	dir := filepath.Join(s.root, incomingDir)
	err = withParents(dir, func(string) error { return os.MkdirAll(dir, 0o700) })
	if err != nil {
		return nil, err
	}
	return atomicfile.Create(dir)
}

// withParents creates the missing folders above path, calls create, and makes those folders durable. In that order, a
// journaling file system commits them together with the file.
func withParents(path string, create func(path string) error) error {
	var changed []string
	for dir := filepath.Dir(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		changed = append(changed, filepath.Dir(dir))
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := create(path); err != nil {
		return err
	}
	for _, dir := range changed {
		if err := atomicfile.SyncDir(dir); err != nil {
			return err
		}
	}
	return nil
}

// repositories returns the names of all repositories.
func (s *contents) repositories() (names []string, err error) {
	seen := map[string]bool{}
	err = fs.WalkDir(os.DirFS(filepath.Join(s.root, repositoriesDir)), ".", func(path string, e fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || !e.IsDir() || !strings.HasPrefix(e.Name(), "_"):
			return err
		}
		if name := filepath.Dir(path); !seen[name] && validRepository(name) {
			seen[name], names = true, append(names, name)
		}
		return fs.SkipDir
	})
	if err != nil {
		return nil, fmt.Errorf("list repositories: %w", err)
	}
	return names, nil
}

// subfolders returns the names of the folders in dir, which may be missing.
func subfolders(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// digestsIn returns the digests after which the folders in dir are named.
func digestsIn(dir string) (digests []string, err error) {
	names, err := subfolders(dir)
	for _, name := range names {
		if digestRE().MatchString(digestPrefix + name) {
			digests = append(digests, digestPrefix+name)
		}
	}
	return digests, err
}
