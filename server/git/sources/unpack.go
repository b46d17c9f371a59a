package sources

import (
	"archive/tar"
	"context"
	"errors"
	"io"
	"net/url"
	"path"
	"strings"

	"paas/builder/source"
	"paas/cluster"
	"paas/server/control"
	"paas/server/git"
)

const (
	maxModules     = 100
	maxModuleDepth = 5
	codeSubmodule  = "source.submodule"
)

// Unpack fills dir with a commit, its submodules and its LFS files, and fetches what the cache lacks. Submodules on
// the source's own server get its credentials.
func (r *Remote) Unpack(ctx context.Context, commit, dir string) error {
	return unpack(ctx, &treeWalk{Remote: r, trusted: true}, commit, dir)
}

// UnpackUntrusted is Unpack for a commit of a stranger, who could name any private repository as a submodule.
// Submodules get no credentials.
func (r *Remote) UnpackUntrusted(ctx context.Context, commit, dir string) error {
	return unpack(ctx, &treeWalk{Remote: r}, commit, dir)
}

// Describe returns the subject and the author of a commit, or nil if it cannot be read.
func (r *Remote) Describe(ctx context.Context, commit string) (info *cluster.CommitInfo) {
	_ = r.cache.with(ctx, r.endpoint, "", commit, func(c *clone) error { // Unpack reports the error
		info = c.repos.Describe(ctx, c.path, commit, nil)
		return nil
	})
	return info
}

// fetchAll fetches a commit and its submodules. Unpack runs during the app's turn, where a slow server would delay
// other deploys.
func (r *Remote) fetchAll(ctx context.Context, ref, commit string) error {
	if err := r.Fetch(ctx, ref, commit); err != nil {
		return err
	}
	return (&treeWalk{Remote: r, trusted: true}).visit(ctx, r.endpoint, commit, "", 0)
}

// unpack joins the trees into one archive, so that the limits and path checks of source.Unpack cover all of them.
func unpack(ctx context.Context, w *treeWalk, commit, dir string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	reader, writer := io.Pipe()
	w.out = tar.NewWriter(writer)
	walked := make(chan error, 1)
	go func() {
		err := w.visit(ctx, w.endpoint, commit, "", 0)
		walked <- err
		writer.CloseWithError(err)
	}()
	err := source.Unpack(ctx, reader, dir, source.Limits{})
	select {
	case cause := <-walked:
		if cause != nil {
			return cause
		}
	default: // the archive was refused
		_ = reader.Close()
		cancel()
		<-walked
	}
	return err
}

// treeWalk visits a commit and its submodules.
type treeWalk struct {
	*Remote
	trusted bool
	out     *tar.Writer // nil only fetches
	// keepPointers leaves LFS files as they are in Git.
	keepPointers bool

	modules, lfsFiles int
	lfsBytes          int64
}

// visit handles the tree at prefix, which is "" or ends in a slash.
func (w *treeWalk) visit(ctx context.Context, e *endpoint, commit, prefix string, depth int) error {
	var modules []git.Module
	err := w.cache.with(ctx, e, "", commit, func(c *clone) (err error) {
		if modules, err = c.repos.Modules(ctx, c.path, commit, nil); err != nil {
			return err
		}
		pointers, err := w.fetchLFS(ctx, c, commit, prefix)
		if err != nil || w.out == nil {
			return err
		}
		return c.archive(ctx, commit, prefix, pointers, w.out)
	})
	if cause, ok := errors.AsType[*cluster.Error](err); ok && depth > 0 && (cause.Code == codeAccess || cause.Code == codeRef) {
		return moduleError(prefix).Because("%s", cause)
	}
	if err != nil {
		return err
	}
	for _, m := range modules {
		dir := prefix + m.Path
		if m.Unused || !overlaps(dir, w.folder) {
			continue
		}
		w.modules++
		if w.modules > maxModules || depth == maxModuleDepth {
			return moduleError(dir).Because("the limits are %d submodules and %d levels", maxModules, maxModuleDepth)
		}
		sub, err := w.moduleEndpoint(e, m.URL)
		if err != nil {
			return moduleError(dir).Because("%s", err)
		}
		if err := w.visit(ctx, sub, m.Commit, dir+"/", depth+1); err != nil {
			return err
		}
	}
	return nil
}

func moduleError(dir string) *cluster.Error {
	return cluster.Errorf(cluster.KindBuildFailed, codeSubmodule, "cannot fetch submodule %.200s",
		control.PlainLine(strings.TrimSuffix(dir, "/"))).
		WithHint("only submodules on the source's own server get its credentials; to skip one, set update = none in .gitmodules")
}

// overlaps reports whether one path contains the other. "" and "." are the root.
func overlaps(a, b string) bool { return within(a, b) || within(b, a) }

func within(dir, name string) bool {
	return dir == "" || dir == "." || name == dir || strings.HasPrefix(name, dir+"/")
}

// moduleEndpoint returns the endpoint of a submodule of parent. Only the source's own server gets the source's
// credentials, CA and network permissions.
func (w *treeWalk) moduleEndpoint(parent *endpoint, text string) (*endpoint, error) {
	u, err := moduleURL(parent.url, text)
	if err != nil {
		return nil, err
	}
	home := w.endpoint
	if u.Scheme == "ssh" && home.url.Scheme != "ssh" && u.Hostname() == home.url.Hostname() {
		u = &url.URL{Scheme: home.url.Scheme, Host: home.url.Host, Path: u.Path}
	}
	e := *home
	e.url = u
	if !w.trusted || !sameOrigin(u, home.url) {
		e.url, e.key = e.webURL(), nil // SSH has no anonymous access
	}
	if e.key == nil && !sameOrigin(e.url, home.webURL()) {
		e.token, e.roots, e.guard.Inside = nil, nil, false
	}
	if !w.trusted {
		e.token = nil
	}
	return &e, nil
}

// moduleURL resolves the URL of a submodule. It drops the credentials of an HTTP URL.
func moduleURL(parent *url.URL, text string) (*url.URL, error) {
	switch u, err := url.Parse(text); {
	case text == "":
		return nil, errors.New(".gitmodules has no URL for it")
	case strings.HasPrefix(text, "./") || strings.HasPrefix(text, "../"):
		text = (&url.URL{Scheme: parent.Scheme, User: parent.User, Host: parent.Host, Path: path.Join(parent.Path, text)}).String()
	case err == nil && u.User != nil && u.Scheme != "ssh":
		u.User = nil
		text = u.String()
	}
	return cluster.ParseSourceURL(text)
}

// archive copies the tree of a commit to out, below prefix. It replaces pointers by their fetched objects.
func (c *clone) archive(ctx context.Context, commit, prefix string, pointers map[string]git.Pointer, out *tar.Writer) error {
	reader, writer := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		writer.CloseWithError(c.repos.Archive(ctx, c.path, commit, nil, writer))
	}()
	defer func() {
		_ = reader.Close()
		<-done
	}()
	for in := tar.NewReader(reader); ; {
		h, err := in.Next()
		switch {
		case err == io.EOF:
			if _, err := io.Copy(io.Discard, reader); err != nil { // git's exit status
				return err
			}
			return out.Flush()
		case err != nil:
			return err
		case h.Typeflag == tar.TypeXGlobalHeader:
			continue
		}
		pointer, isLFS := pointers[h.Name]
		h.Name, h.Format, h.PAXRecords = prefix+h.Name, tar.FormatUnknown, nil
		if isLFS {
			err = c.archiveLFS(out, h, pointer)
		} else if err = out.WriteHeader(h); err == nil {
			_, err = io.Copy(out, in)
		}
		if err != nil {
			return err
		}
	}
}
