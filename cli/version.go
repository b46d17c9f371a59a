package cli

import (
	"context"
	"runtime"
	"runtime/debug"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	versions "paas/identity/release/version"
)

func versionVerb() *command.Verb {
	return &command.Verb{Name: "version", Group: command.GroupSelf, Summary: "show the CLI version",
		Examples: []string{"paas version --json"}, Run: showVersion}
}

// versionInfo is what "version --json" prints.
type versionInfo struct {
	Version string `json:"version"`
	Commit  string `json:"commit,omitempty"`
	Dirty   bool   `json:"dirty"`
	Built   string `json:"commit_time,omitempty"`
	Go      string `json:"go"`
	OS      string `json:"os"`
	Arch    string `json:"arch"`
	// FeatureLevel tells an upgrade whether this binary can read a cluster's state.
	FeatureLevel int `json:"feature_level"`
}

func newVersionInfo(version string) versionInfo {
	v := versionInfo{Version: version, Go: runtime.Version(), OS: runtime.GOOS, Arch: runtime.GOARCH,
		FeatureLevel: cluster.FeatureLevel}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return v
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			v.Commit = s.Value
		case "vcs.modified":
			v.Dirty = s.Value == "true"
		case "vcs.time":
			v.Built = s.Value
		}
	}
	return v
}

// programVersion returns the version that the linker has set, or else that of a development build.
func programVersion() string {
	if version != "" {
		return version
	}
	return newVersionInfo("").development()
}

// development returns the version of a development build. Go records no commit outside a clone, or in a linked worktree.
func (v versionInfo) development() string {
	commit := v.Commit[:min(8, len(v.Commit))]
	if v.Dirty {
		commit += "-dirty"
	}
	return versions.Development(commit)
}

func showVersion(_ context.Context, in *command.Invocation) error {
	v := newVersionInfo(in.Version)
	return in.Print(v, func(o *display.Output) {
		commit := v.Commit
		if v.Dirty {
			commit += " (changed)"
		}
		o.Printf("paas %s\n", v.Version)
		if o.OutTTY || commit != "" {
			o.Printf("%s %s/%s %s\n", v.Go, v.OS, v.Arch, commit)
		}
	})
}
