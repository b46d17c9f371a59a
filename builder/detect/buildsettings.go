package detect

import (
	"cmp"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/patternmatcher"

	"paas/builder/plain"
	"paas/builder/schema"
	"paas/cluster"
)

// readBuild reads the [build] table of paas.toml.
func readBuild(t tomlTable) BuildSettings {
	var b BuildSettings
	t.decode(schema.Build(), &b)
	b.Args = readArgs(t)
	t.checkPackages("packages", b.Packages)
	t.checkPatterns("watch", b.Watch)
	if b.Method == "auto" {
		b.Method = MethodAuto
	}
	b.Dockerfile, b.StaticDir = t.local("dockerfile", b.Dockerfile), t.local("static_dir", b.StaticDir)
	if b.Target != "" && !targetRE().MatchString(b.Target) {
		t.failHint("target", "name a stage: FROM image AS stage", "target %s is not a valid stage name", plain.Quote(b.Target))
	}
	implied := []struct {
		key    string
		set    bool
		method Method
	}{
		{"image", b.Image != "", MethodImage}, {"dockerfile", b.Dockerfile != "", MethodDockerfile},
		{"target", b.Target != "", MethodDockerfile}, {"static_dir", b.StaticDir != "" && b.Method != MethodNode, MethodStatic},
		{"builder", b.Builder != "", MethodBuildpacks},
	}
	for _, i := range implied {
		if i.set && b.Method == MethodAuto {
			b.Method = i.method
		}
		if i.set && b.Method != i.method {
			t.failHint(i.key, "remove one of the two", "%s requires method %q, not %q", i.key, i.method, b.Method)
		}
	}
	if b.Method == MethodImage && b.Image == "" {
		t.failHint("method", `add image = "…"`, "method \"image\" requires an image")
	}
	if b.Method == MethodBuildpacks && b.Builder == "" {
		t.failHint("method", `add builder = "heroku/builder:24"`, "method \"buildpacks\" requires a builder")
	}
	return b
}

// IsLegacy returns the value of Settings.Legacy for an app whose current release has a version of the detection.
func (b BuildSettings) IsLegacy(current int) bool {
	return cmp.Or(b.Detection, current) < schema.LatestDetection
}

// argRE matches the names that a Dockerfile can refer to.
var argRE = cluster.Pattern(`^[A-Za-z_][A-Za-z0-9_]{0,127}$`)

// maxArgBytes limits the value of one argument. It becomes an environment variable of each step, and Linux allows 128
// KiB.
const maxArgBytes = 32 << 10

// targetRE matches the names and numbers of stages.
var targetRE = cluster.Pattern(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,127}$`)

// readArgs reads build.args. They apply to every build, with or without a Dockerfile.
func readArgs(build tomlTable) map[string]string {
	args := build.texts("args")
	t := build.table("args")
	for _, name := range slices.Sorted(maps.Keys(args)) {
		switch refused := CheckArg(name, args[name]); {
		case !argRE().MatchString(name):
			t.failHint(name, "use letters, digits and _, and do not start with a digit", "invalid build argument name %s",
				plain.Quote(name))
		case len(args[name]) > maxArgBytes || strings.ContainsRune(args[name], 0):
			t.failHint(name, "put long values in a file in the source tree",
				"the value of build argument %s contains a NUL byte or exceeds %d bytes", plain.Quote(name), maxArgBytes)
		case refused != nil: // the build would refuse it too, but without the line
			t.failHint(name, "remove it from [build] args", "%s", refused.Message)
		}
	}
	return args
}

// checkPatterns checks file patterns in the syntax of .dockerignore.
func (t tomlTable) checkPatterns(key string, all []string) {
	for _, p := range all {
		if _, err := patternmatcher.New([]string{p}); err != nil || strings.TrimSpace(p) == "" {
			t.failHint(key, "use the syntax of .dockerignore", "invalid pattern %s", plain.Quote(p))
		}
	}
}

// local cleans a path, and rejects it if it leaves the tree.
func (t tomlTable) local(key, name string) string {
	if name == "" {
		return ""
	}
	if !filepath.IsLocal(name) || strings.ContainsAny(name, "\\\x00") {
		t.failHint(key, "paths are relative to paas.toml", "%s = %s is outside the source tree", join(t.path, key), plain.Quote(name))
		return ""
	}
	return path.Clean(name)
}
