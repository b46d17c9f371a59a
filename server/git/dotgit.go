package git

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paas/cluster"
)

// A History selects a commit of a repository for a build.
type History struct {
	Repo, Commit string
	// Env gives access to objects in quarantine, and Pushed has the refs that arrive with them.
	Env    []string
	Pushed []cluster.RefMove
}

// WriteHistory creates the directory .git in dir, in which git can describe the commit and show its log. It has the
// ancestors of the commit and their tags, but no branch, no remote, and no contents of earlier files. All files count as
// unchanged, because a build lacks those that .dockerignore or export-ignore exclude.
func (r *Repositories) WriteHistory(ctx context.Context, h History, dir string) error {
	out := filepath.Join(dir, ".git")
	if err := os.Mkdir(out, 0o755); err != nil { // it never follows a link of the source
		return fmt.Errorf("write history: %w", err)
	}
	w := &historyWriter{repos: r, source: append([]string{"GIT_DIR=" + h.Repo}, h.Env...), target: []string{"GIT_DIR=" + out, "GIT_WORK_TREE=" + dir}}
	refs, err := r.Refs(ctx, h.Repo)
	if err != nil {
		return err
	}
	for _, m := range h.Pushed {
		refs[m.Name] = m.New
	}
	objects := w.run(ctx, w.source, "", "rev-list", "--objects", "--filter=blob:none", h.Commit, "--")
	tags := w.tagsOf(ctx, refs, w.run(ctx, w.source, "", "rev-list", h.Commit, "--"))
	objects += w.run(ctx, w.source, "", "rev-list", "--objects", "--no-walk", h.Commit, "--")
	for _, tag := range tags {
		objects += refs[tag] + "\n"
	}
	shallow, err := Shallow(h.Repo)
	if err != nil {
		return err
	}
	w.write(out, skeleton(h.Commit, tags, refs, shallow))
	w.copyObjects(ctx, objects, filepath.Join(out, "objects", "pack"))
	w.run(ctx, w.target, "", "read-tree", h.Commit)
	w.run(ctx, w.target, w.run(ctx, w.target, "", "ls-files", "-z"), "update-index", "-z", "--assume-unchanged", "--stdin")
	return w.err
}

// skeleton returns the files of a repository that has no objects yet.
func skeleton(commit string, tags []string, refs map[string]string, shallow []string) map[string]string {
	files := map[string]string{"HEAD": commit + "\n", "config": "[core]\n\trepositoryformatversion = 0\n",
		"info/exclude": ".paas.Dockerfile\n", "refs/.keep": "", "objects/pack/.keep": ""}
	if len(commit) > 40 {
		files["config"] = "[core]\n\trepositoryformatversion = 1\n[extensions]\n\tobjectformat = sha256\n"
	}
	for _, tag := range tags {
		files["packed-refs"] += refs[tag] + " " + tag + "\n"
	}
	for _, hash := range shallow {
		files["shallow"] += hash + "\n"
	}
	return files
}

// historyWriter keeps its first error, after which its methods do nothing.
type historyWriter struct {
	repos          *Repositories
	source, target []string // the environments that select the repositories
	err            error
}

func (w *historyWriter) run(ctx context.Context, env []string, input string, args ...string) string {
	var out strings.Builder
	w.stream(ctx, env, strings.NewReader(input), &out, args...)
	return out.String()
}

func (w *historyWriter) stream(ctx context.Context, env []string, in io.Reader, out io.Writer, args ...string) {
	if w.err == nil {
		w.err = w.repos.Stream(ctx, env, in, out, args...)
	}
}

// tagsOf returns the names of the tags among refs that point to one of commits, sorted.
func (w *historyWriter) tagsOf(ctx context.Context, refs map[string]string, commits string) (tags []string) {
	var names []string
	var peel strings.Builder
	for name, hash := range refs {
		if strings.HasPrefix(name, "refs/tags/") && hash != "" {
			names = append(names, name)
			peel.WriteString(hash + "^{}\n")
		}
	}
	ancestors := map[string]bool{}
	for hash := range strings.FieldsSeq(commits) {
		ancestors[hash] = true
	}
	targets := strings.Split(w.run(ctx, w.source, peel.String(), "cat-file", "--batch-check=%(objectname)"), "\n")
	for i, name := range names {
		if i < len(targets) && ancestors[targets[i]] {
			tags = append(tags, name)
		}
	}
	slices.Sort(tags)
	return tags
}

func (w *historyWriter) write(dir string, files map[string]string) {
	for name, text := range files {
		path := filepath.Join(dir, name)
		if w.err == nil {
			w.err = os.MkdirAll(filepath.Dir(path), 0o755)
		}
		if w.err == nil {
			w.err = os.WriteFile(path, []byte(text), 0o644)
		}
	}
}

// copyObjects packs the listed objects of the source into dir. git cannot do that in one step across file systems.
func (w *historyWriter) copyObjects(ctx context.Context, objects, dir string) {
	if w.err != nil {
		return
	}
	pack, err := os.Create(filepath.Join(dir, "pack-history.pack"))
	if err != nil {
		w.err = err
		return
	}
	w.stream(ctx, w.source, strings.NewReader(objects), pack, "pack-objects", "--stdout", "--delta-base-offset", "-q")
	w.err = errors.Join(w.err, pack.Close())
	w.run(ctx, w.target, "", "index-pack", pack.Name())
}
