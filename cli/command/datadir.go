package command

import (
	"cmp"
	"path/filepath"
	"strings"

	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// DevContext is the context that "up" writes.
const DevContext = "dev"

// ValidatePath rejects a path with a NUL byte, before Docker does so with a less clear error.
func ValidatePath(flag, path string) error {
	if strings.ContainsRune(path, 0) {
		return cluster.Invalid(flag, "--%s is not a valid path", flag).Because("%q contains a NUL byte", format.OneLine(path))
	}
	return nil
}

// DataDir is --data, or the default one.
func (in *Invocation) DataDir() (string, error) {
	if dir := in.String("data"); dir != "" {
		if err := ValidatePath("data", dir); err != nil {
			return "", err
		}
		return filepath.Abs(dir)
	}
	return in.defaultDataDir()
}

// defaultDataDir returns the default data directory.
func (in *Invocation) defaultDataDir() (string, error) {
	base := in.Env("XDG_DATA_HOME")
	if !filepath.IsAbs(base) {
		home := cmp.Or(in.Env("HOME"), in.Env("USERPROFILE"))
		if home == "" {
			return "", cluster.Invalid("data", "no data directory specified, and HOME is not set").WithHint("specify one: --data DIR")
		}
		base = filepath.Join(home, ".local", "share")
	}
	return filepath.Join(base, "paas", DevContext), nil
}

// DataFlag returns the flag that names dir to other commands; "" for the usual one.
func DataFlag(in *Invocation, dir string) string {
	if usual, err := in.defaultDataDir(); err == nil && usual == dir {
		return ""
	}
	return " --data " + display.ShellWord(dir)
}
