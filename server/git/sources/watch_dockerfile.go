package sources

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"paas/builder/detect"
	"paas/builder/platform"
	"paas/builder/recipe"
	"paas/builder/source"
)

// watched returns the app's watch list. An app without patterns, whose settings choose one of the repository's
// Dockerfiles, watches what that copies.
func (r *Remote) watched(ctx context.Context, c *clone, commit string) watchList {
	w := c.watchList(ctx, commit, r.folder)
	if r.dockerfile == "" && w.folder != "" && len(w.patterns) == 0 {
		w.folder = r.buildContext(ctx, c, commit, w.folder)
	}
	if r.dockerfile == "" || !w.all() {
		return w
	}
	build := c.buildSettings(ctx, commit, "")
	if build.Dockerfile != "" || build.Method != detect.MethodAuto && build.Method != detect.MethodDockerfile {
		return w // paas.toml takes precedence
	}
	text, _ := c.smallObject(ctx, commit+":"+r.dockerfile) // the build reports a missing file
	copied := detect.CopiedPaths([]byte(text), nil)
	if len(copied) == 0 || slices.Contains(copied, ".") || c.passesLink(ctx, commit, copied) {
		return w
	}
	w.patterns = append(copied, r.dockerfile+"*", source.DockerIgnoreFile, "**/.gitattributes", detect.ProcFile, detect.AppJSONFile)
	w.patterns = append(w.patterns, platform.Files()...)
	return w
}

// buildContext returns the workspace in which the app's folder is built, or else that folder. The root is "".
func (r *Remote) buildContext(ctx context.Context, c *clone, commit, folder string) string {
	text := func(name string) string {
		content, _ := c.smallObject(ctx, commit+":"+name) // most do not exist
		return content
	}
	build := c.buildSettings(ctx, commit, folder)
	generated := build.Method.Generated() || build.Method == detect.MethodAuto && text(folder+"/Dockerfile") == ""
	if !generated || build.IsLegacy(r.detection) {
		return folder
	}
	if dir := cmp.Or(recipe.WorkspaceOf(folder, text), folder); dir != "." {
		return dir
	}
	return ""
}

// passesLink reports whether a pattern leads through a symbolic link, whose target it does not match. It returns true
// when in doubt.
func (c *clone) passesLink(ctx context.Context, commit string, patterns []string) bool {
	out, err := c.output(ctx, "ls-tree", "-r", "-z", commit)
	for entry := range strings.SplitSeq(out, "\x00") {
		about, name, _ := strings.Cut(entry, "\t")
		if strings.HasPrefix(about, "120000 ") && slices.ContainsFunc(patterns, func(p string) bool {
			matched, _ := path.Match(p, name)
			return matched || within(name, p)
		}) {
			return true
		}
	}
	return err != nil
}
