package sources

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/moby/patternmatcher"

	"paas/builder/detect"
	"paas/builder/source"
	"paas/server/git/forge"
)

// watchList selects the files whose changes deploy an app.
type watchList struct {
	folder   string   // "" for the root
	patterns []string // relative to folder; none selects all of it
	// indirect is set if the root's paas.toml chooses the folder.
	indirect bool
}

func (w watchList) all() bool { return w.folder == "" && len(w.patterns) == 0 }

// matches reports whether a change of a file or submodule concerns the app. The app's paas.toml always does.
func (w watchList) matches(changed []string) bool {
	patterns := source.WatchPatterns(w.patterns)
	if len(patterns) == 0 || strings.HasPrefix(patterns[0], "!") {
		patterns = append([]string{"**"}, patterns...)
	}
	matcher, err := patternmatcher.New(patterns)
	if err != nil {
		return true
	}
	return slices.ContainsFunc(changed, func(name string) bool {
		if w.indirect && name == detect.ManifestFile || within(name, w.folder) {
			return true
		}
		if !within(w.folder, name) {
			return false
		}
		name = strings.TrimPrefix(name[len(w.folder):], "/")
		matched, err := matcher.MatchesOrParentMatches(name)
		// A submodule is one entry, also if a pattern names files in it.
		inside := slices.ContainsFunc(patterns, func(p string) bool { return within(name, path.Clean(p)) })
		return matched || err != nil || inside || name == detect.ManifestFile
	})
}

// watchList reads the settings of a commit. An invalid paas.toml watches the whole folder, so that a build reports it.
func (c *clone) watchList(ctx context.Context, commit, folder string) watchList {
	if folder == "." {
		return watchList{patterns: c.buildSettings(ctx, commit, "").Watch}
	}
	build := c.buildSettings(ctx, commit, folder)
	if folder == "" && build.Folder != "" && build.Folder != "." {
		return watchList{folder: build.Folder, patterns: c.buildSettings(ctx, commit, build.Folder).Watch, indirect: true}
	}
	return watchList{folder: folder, patterns: build.Watch}
}

func (c *clone) buildSettings(ctx context.Context, commit, folder string) detect.BuildSettings {
	text, _ := c.smallObject(ctx, commit+":"+path.Join(folder, detect.ManifestFile)) // the file may not exist
	m, err := detect.ParseManifest([]byte(text))
	if err != nil {
		return detect.BuildSettings{}
	}
	return m.Build
}

// differs reports whether watched files differ between two fetched commits.
func (c *clone) differs(ctx context.Context, w watchList, from, to string) (bool, error) {
	out, err := c.output(ctx, "diff-tree", "-r", "-z", "--name-only", "--no-renames", "--ignore-submodules=none", from, to)
	return err != nil || w.matches(strings.FieldsFunc(out, func(r rune) bool { return r == 0 })), err
}

// changes reports whether commit changes watched files of serving, and true when in doubt: serving may have been pushed
// directly, or removed by a force push.
func (r *Remote) changes(ctx context.Context, serving, ref, commit string) (changed bool, err error) {
	changed = true
	err = r.cache.with(ctx, r.endpoint, ref, commit, func(c *clone) error {
		w := r.watched(ctx, c, commit)
		if !w.all() && checkCommit(serving) == nil && (c.has(serving) || c.fetch(ctx, "", serving) == nil) {
			changed, _ = c.differs(ctx, w, serving, commit)
		}
		return nil
	})
	return changed, err
}

// unchangedReason explains why commit is skipped. It names the patterns that match no file, which may be the cause.
func (r *Remote) unchangedReason(ctx context.Context, base, commit string) string {
	reasons := []string{fmt.Sprintf("no watched file differs from commit %.7s", base)}
	_ = r.cache.with(ctx, r.endpoint, "", commit, func(c *clone) error { // the first reason suffices
		w := c.watchList(ctx, commit, r.folder)
		if len(w.patterns) == 0 {
			return nil
		}
		out, err := c.output(ctx, "ls-tree", "-r", "-z", "--name-only", commit+":"+w.folder)
		if err == nil {
			reasons = append(reasons, source.UnmatchedPatterns(w.patterns, strings.Split(out, "\x00"))...)
		}
		return err
	})
	return strings.Join(reasons, "; ")
}

// Touches reports whether a pull request changes watched files of the app, compared with its merge base. It returns
// true when in doubt, also with an error. For an app that watches only part of the repository, each call fetches.
func (r *Remote) Touches(ctx context.Context, pr forge.PullRequest) (touched bool, err error) {
	touched = true
	err = r.cache.with(ctx, r.endpoint, pr.Ref, pr.Commit, func(c *clone) error {
		w, base := r.watched(ctx, c, pr.Commit), "refs/heads/"+pr.BaseBranch
		if w.all() || !validRef(base) || !validRef(pr.Ref) {
			return nil
		}
		for _, depth := range []int{32, 1024} {
			if err := c.fetchDepth(ctx, depth, "+"+base+":refs/base", "+"+pr.Ref+":refs/request"); err != nil {
				return err
			}
			if out, err := c.output(ctx, "merge-base", "refs/base", pr.Commit); err == nil {
				touched, err = c.differs(ctx, w, strings.TrimSpace(out), pr.Commit)
				return err
			}
		}
		return nil
	})
	return touched, err
}
