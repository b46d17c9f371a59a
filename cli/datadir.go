package cli

import (
	"path/filepath"
	"strings"

	"paas/cli/display"
	"paas/cluster"
)

// devContext is the context that "up" writes.
const devContext = "dev"

// validatePath refuses what no file system takes; the engine would say it in its way.
func validatePath(flag, path string) error {
	if strings.ContainsRune(path, 0) {
		return cluster.Invalid(flag, "--%s names no file", flag).Because("%q holds a NUL byte", display.OneLine(path))
	}
	return nil
}

// dataDir is --data, or the default one.
func (in *invocation) dataDir() (string, error) {
	if dir := in.String("data"); dir != "" {
		if err := validatePath("data", dir); err != nil {
			return "", err
		}
		return filepath.Abs(dir)
	}
	return in.usualData()
}

// usualData is the data directory of who names none.
func (in *invocation) usualData() (string, error) {
	base := in.env("XDG_DATA_HOME")
	if !filepath.IsAbs(base) {
		if in.env("HOME") == "" {
			return "", cluster.Invalid("data", "no data directory is named, and HOME is not set").WithHint("name one: --data DIR")
		}
		base = filepath.Join(in.env("HOME"), ".local", "share")
	}
	return filepath.Join(base, "paas", devContext), nil
}

// dataFlag returns the flag that names dir to other commands; "" for the usual one.
func dataFlag(in *invocation, dir string) string {
	if usual, err := in.usualData(); err == nil && usual == dir {
		return ""
	}
	return " --data " + display.ShellWord(dir)
}
