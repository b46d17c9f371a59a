package compose

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paas/api"
	"paas/builder/source"
	"paas/cluster"
)

// readImage decides where the service's image comes from. A service may use the image that another one builds.
func (s *service) readImage(ctx context.Context) {
	build := s.Build
	builder := slices.IndexFunc(s.services, func(o *service) bool { return o.Build != nil && o.Image != "" && o.Image == s.Image })
	if build == nil && builder >= 0 {
		build = s.services[builder].Build
	}
	switch {
	case s.ext.Code != "":
		return
	case build == nil && s.Image == "":
		s.refuse("", "add one of the two", "the service has neither image nor build")
		return
	case build == nil:
		s.out.Image = s.Image
		return
	case s.isolated:
		s.refuse("build", "name an image instead, or run paas apply in the project's directory", "a build needs the project's files")
		return
	}
	dir := resolve(s.root, cmp.Or(build.Context, "."))
	if info, err := os.Stat(dir); strings.Contains(build.Context, "://") || strings.HasPrefix(build.Context, "git@") {
		s.refuse("build", "clone the repository, and name its directory", "a remote build context is not supported")
		return
	} else if err != nil || !info.IsDir() {
		s.refuse("build", "", "directory %s not found", s.shown(dir))
		return
	}
	if _, _, err := s.admit(dir); !s.accept("build.context", err) {
		return
	}
	s.listFile(s.name, dir, "build context")
	b := &api.ServiceBuild{Inline: build.DockerfileInline, Target: build.Target, Args: map[string]cluster.Redacted{}}
	for name, value := range build.Args {
		if value != nil {
			b.Args[name] = cluster.Redacted(*value)
		} else if passed, ok := s.lookup(name); ok {
			b.Args[name] = cluster.Redacted(passed)
		}
	}
	if b.Inline == "" && !s.accept("build.dockerfile", s.findDockerfile(dir, build.Dockerfile, b)) {
		return
	}
	files, err := s.digest(ctx, dir)
	if s.accept("build", err) {
		options, _ := json.Marshal(b) // strings always encode
		sum := sha256.Sum256(append(options, files...))
		b.Digest, s.out.Build, s.Contexts[s.name] = hex.EncodeToString(sum[:]), b, dir
	}
}

// findDockerfile sets the Dockerfile of a build. One outside the context is sent as text.
func (s *service) findDockerfile(dir, name string, b *api.ServiceBuild) (err error) {
	path := resolve(dir, cmp.Or(name, "Dockerfile"))
	rel, _ := filepath.Rel(dir, path) // both are absolute
	switch {
	case isFile(path) && filepath.IsLocal(rel) && contains(realPath(dir), realPath(path)):
		b.Dockerfile = filepath.ToSlash(rel)
	case isFile(path) || name != "" && name != "Dockerfile" || b.Target != "" || len(b.Args) > 0:
		s.listFile(s.name, path, "Dockerfile")
		b.Inline, err = s.readText(path)
	}
	return err
}

// digest identifies the files of a build context. It skips the Compose files and .env, or each change of a service would
// rebuild all others.
func (l *loader) digest(ctx context.Context, dir string) ([]byte, error) {
	if sum, known := l.digests[dir]; known {
		return sum, nil
	}
	r, w := io.Pipe()
	defer r.Close()
	go func() { w.CloseWithError(source.Archive(ctx, dir, w)) }()
	unzipped, err := gzip.NewReader(r)
	if err != nil {
		return nil, err
	}
	hash := sha256.New()
	for files := tar.NewReader(unzipped); ; {
		h, err := files.Next()
		if err == io.EOF {
			l.digests[dir] = hash.Sum(nil)
			return l.digests[dir], nil
		} else if err != nil {
			return nil, err
		}
		path := filepath.Join(dir, h.Name)
		if path == filepath.Join(l.root, ".env") || slices.ContainsFunc(l.documents, func(d *document) bool { return d.path == path }) {
			continue
		}
		_, _ = fmt.Fprintf(hash, "%q %q %c %t %d\n", h.Name, h.Linkname, h.Typeflag, h.Mode&0o100 != 0, h.Size) // a hash never fails
		if _, err := io.Copy(hash, files); err != nil {
			return nil, err
		}
	}
}
