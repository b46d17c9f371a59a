package source

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
)

// Archive writes the work tree at dir as a gzipped tar that Unpack takes. It
// leaves out .git and what .gitignore and .paasignore files name. Links go as they are.
// Trees over the default Limits are errors of KindBuildFailed.
func Archive(ctx context.Context, dir string, w io.Writer) error {
	return Upload{Dir: dir}.Archive(ctx, w)
}

// Upload selects the files of a work tree that a client sends.
type Upload struct {
	Dir string
	// Dockerfile is nil if only .gitignore and .paasignore apply.
	Dockerfile *Dockerfile
}

// Selection tells how the files for a Dockerfile differ from those that Git would choose.
type Selection struct {
	// Added and Withheld are the paths that Git ignores and the Dockerfile copies. Only the first are sent.
	Added, Withheld []string
	// Reduced is set if Docker's ignore file has excluded something that Git does not ignore.
	Reduced bool
}

// Archive writes the files as a gzipped tar that Unpack takes.
func (u Upload) Archive(ctx context.Context, w io.Writer) error {
	z := gzip.NewWriter(w)
	if _, err := u.WriteTar(ctx, z); err != nil {
		return err
	}
	return z.Close()
}

// WriteTar writes the files as a plain tar.
func (u Upload) WriteTar(ctx context.Context, out io.Writer) (Selection, error) {
	root, err := os.OpenRoot(u.Dir)
	if err != nil {
		return Selection{}, fmt.Errorf("archive source: %w", err)
	}
	defer root.Close()
	w := &workTree{Context: &Context{root: root, dir: "."}, folders: map[string]folder{}}
	if u.Dockerfile != nil {
		if w.docker, err = u.Dockerfile.filter(w.Context); err != nil {
			return Selection{}, err
		}
	}
	err = fs.WalkDir(root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err := errors.Join(err, ctx.Err()); err != nil {
			return fmt.Errorf("read source tree: %w", err)
		}
		return w.visit(name, d)
	})
	if err != nil {
		return Selection{}, err
	}
	return w.Selection, w.WriteTar(ctx, out)
}

// workTree is the state of a walk through an Upload.
type workTree struct {
	*Context
	Selection
	docker  *dockerFilter // nil without a Dockerfile
	folders map[string]folder
}

type folder struct {
	rules []ignoreRule // inherited ones included
	// ignored is set if Git ignores the folder, and listed if Selection.Added covers it.
	ignored, listed bool
	// private is set in and below a path that looks secret, until the Dockerfile or .paasignore names one.
	private bool
}

// treatment is what a walk does with an entry.
type treatment int

const (
	omit    treatment = iota
	descend           // a folder of which only some files may be sent
	send
)

func (w *workTree) visit(name string, d fs.DirEntry) error {
	state, t := w.folders[path.Dir(name)], descend
	if name != "." {
		t = w.choose(name, d, &state)
	}
	if t == omit {
		return skip(d)
	}
	if d.IsDir() {
		own, err := readIgnore(w.root.FS(), name)
		if err != nil {
			return err
		}
		state.rules = append(slices.Clip(state.rules), own...)
		w.folders[name] = state
	}
	if t == descend {
		return nil
	}
	return w.add(w.root.FS(), name, d, Limits{}.withDefaults())
}

// choose decides about an entry, and turns the state of its parent into its own.
func (w *workTree) choose(name string, d fs.DirEntry, state *folder) treatment {
	rule, f := lastMatch(state.rules, name, d.Type()), w.docker
	explicit := rule != nil && rule.file == paasIgnoreFile
	state.ignored = state.ignored || rule.excludes()
	state.private = f != nil && !explicit && !slices.Contains(f.copied, name) && (state.private || f.looksSecret(name))
	switch {
	case d.Name() == ".git", rule.excludes() && (explicit || f == nil):
		return omit
	case f == nil:
		return send
	case slices.Contains(f.keep, name):
	case f.excludes(name):
		w.Reduced = w.Reduced || !state.ignored
		if d.IsDir() && f.mayReinclude(name) {
			return descend
		}
		return omit
	case !state.ignored:
	case state.private, !covers(f.wanted, name):
		if d.IsDir() && (leadsTo(f.wanted, name) || leadsTo(f.keep, name)) {
			return descend
		}
		if covers(f.copied, name) {
			w.Withheld = append(w.Withheld, name)
		}
		return omit
	case d.Type()&^(fs.ModeDir|fs.ModeSymlink) != 0: // such as the socket of a local server
		return omit
	}
	if state.ignored && !state.listed {
		w.Added, state.listed = append(w.Added, name), true
	}
	return send
}
