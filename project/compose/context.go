package compose

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paas/api"
	"paas/builder/detect"
	"paas/builder/source"
	"paas/cluster"
)

// maxNamedPaths limits the paths in a note.
const maxNamedPaths = 20

// uploadFor returns the files that a build gets. dockerfile is the value of that key.
func (s *service) uploadFor(dir, dockerfile string, b *api.ServiceBuild) (u source.Upload, err error) {
	u.Dir = dir
	if b.Dockerfile == "" && b.Inline == "" {
		return u, nil
	}
	u.Dockerfile = &source.Dockerfile{Path: b.Dockerfile, Secrets: s.secretFilesIn(dir), NamedOnly: !s.follows(cluster.ComposeWholeContext)}
	text, path := b.Inline, resolve(dir, cmp.Or(dockerfile, "Dockerfile"))
	if b.Dockerfile != "" {
		text, err = s.readText(path)
	} else if own := path + source.DockerIgnoreFile; s.needsReading(own) {
		u.Dockerfile.Ignore = new(string)
		*u.Dockerfile.Ignore, err = s.readText(own)
	}
	args := map[string]string{}
	for name, value := range b.Args {
		args[name] = value.Reveal()
	}
	u.Dockerfile.Copied = detect.CopiedPaths([]byte(text), args)
	return u, err
}

// secretFilesIn returns the project's env files, secrets and mounted paths, relative to dir. They are meant for run time.
func (l *loader) secretFilesIn(dir string) (names []string) {
	add := func(base, path string) {
		if rel, err := filepath.Rel(dir, resolve(base, path)); err == nil && path != "" {
			names = append(names, filepath.ToSlash(rel))
		}
	}
	for _, path := range l.EnvFiles {
		add(l.Dir, path)
	}
	for _, secret := range l.model.Secrets {
		add(l.root, secret.File)
	}
	for _, config := range l.model.Configs {
		add(l.root, config.File)
	}
	for _, s := range l.services {
		for _, f := range s.ServiceConfig.EnvFiles {
			add(l.root, f.Path)
		}
		for _, v := range s.Volumes {
			if v.Type == "bind" {
				add(l.root, v.Source)
			}
		}
	}
	slices.Sort(names)
	return names
}

// identify sets the digests of a build, and notes the copied files that Git ignores. As with Docker, the value of a secret
// is not part of a digest.
func (s *service) identify(ctx context.Context, u source.Upload, b *api.ServiceBuild) error {
	files, err := s.digest(ctx, u)
	if err != nil {
		return err
	}
	public := *b
	public.Secrets = map[string][]byte{}
	for id := range b.Secrets {
		public.Secrets[id] = nil
	}
	options, _ := json.Marshal(public) // strings always encode
	b.Digest = fmt.Sprintf("%x", sha256.Sum256(slices.Concat(options, files.sum)))
	switch {
	case len(files.Added) > 0:
		s.note("build", "to leave one out, add it to .dockerignore", "as with Docker, the build gets files that Git ignores: %s",
			listPaths(files.Added))
	case u.Dockerfile != nil && u.Dockerfile.Ignore != nil:
		s.note("build.dockerfile", "", "as with Docker, the ignore file next to the Dockerfile applies instead of the context's")
	case files.Reduced:
		if former, err := s.digest(ctx, source.Upload{Dir: u.Dir}); err == nil { // otherwise no older version has built these files
			b.FormerDigest = fmt.Sprintf("%x", sha256.Sum256(slices.Concat(options, former.sum)))
		}
	}
	if !s.supports(cluster.ComposeFormerDigest) { // older servers reject the field
		b.Digest, b.FormerDigest = cmp.Or(b.FormerDigest, b.Digest), ""
	}
	if len(files.Withheld) > 0 {
		s.note("build", "if the image needs one, add !NAME to .paasignore; otherwise add it to .dockerignore",
			"the build does not get these files, which .gitignore lists and which may be private: %s", listPaths(files.Withheld))
	}
	return nil
}

func listPaths(paths []string) string {
	if more := len(paths) - maxNamedPaths; more > 0 {
		return fmt.Sprintf("%s and %d more", listPaths(paths[:maxNamedPaths]), more)
	}
	return strings.Join(paths, ", ")
}

// contextDigest identifies the files of a build context.
type contextDigest struct {
	source.Selection
	sum []byte
}

// digest reads a build context once for all services that share it.
func (l *loader) digest(ctx context.Context, u source.Upload) (d contextDigest, err error) {
	key, _ := json.Marshal(u) // strings always encode
	if d, known := l.digests[string(key)]; known {
		return d, nil
	}
	r, w := io.Pipe()
	selected := make(chan source.Selection, 1)
	go func() {
		selection, err := u.WriteTar(ctx, w)
		w.CloseWithError(err)
		selected <- selection
	}()
	d.sum, err = l.hashFiles(u, tar.NewReader(r))
	_ = r.Close() // ends the writer after an error
	d.Selection = <-selected
	if err == nil {
		l.digests[string(key)] = d
	}
	return d, err
}

// hashFiles skips the Compose files and .env, or each change of a service would rebuild all others. One that is
// sent only because the Dockerfile names it is not skipped.
func (l *loader) hashFiles(u source.Upload, files *tar.Reader) ([]byte, error) {
	hash := sha256.New()
	for {
		h, err := files.Next()
		if err == io.EOF {
			return hash.Sum(nil), nil
		} else if err != nil {
			return nil, err
		}
		path := filepath.Join(u.Dir, h.Name)
		named := u.Dockerfile != nil && slices.Contains(u.Dockerfile.Copied, h.Name) && source.IgnoredBy(os.DirFS(u.Dir), h.Name) != ""
		if !named && (path == filepath.Join(l.root, ".env") || slices.ContainsFunc(l.documents, func(d *document) bool { return d.path == path })) {
			continue
		}
		_, _ = fmt.Fprintf(hash, "%q %q %c %t %d\n", h.Name, h.Linkname, h.Typeflag, h.Mode&0o100 != 0, h.Size) // a hash never fails
		if _, err := io.Copy(hash, files); err != nil {
			return nil, err
		}
	}
}
