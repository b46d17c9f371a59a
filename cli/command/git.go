package command

import (
	"bytes"
	"context"
	"errors"
	"os/exec"
	"runtime"
	"strings"

	"paas/cli/display"
	"paas/cluster"
)

// Git runs git in dir, without a shell, and returns its output.
func Git(ctx context.Context, dir string, args ...string) (string, error) {
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &out, &errs
	err := cmd.Run()
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return "", cluster.Invalid("git", "git is not installed").WithHint("install it: " + installGit())
	case err != nil:
		return "", cluster.Errorf(cluster.KindInternal, "git", "git %s failed", args[0]).
			Because("%s", strings.TrimSpace(errs.String())).Wrap(err)
	}
	return strings.TrimSpace(out.String()), nil
}

// GitShown runs git in dir and returns its stderr. On a terminal, the only place where git shows progress, it passes
// stderr through instead.
func GitShown(ctx context.Context, o *display.Output, dir string, args ...string) (string, error) {
	var said bytes.Buffer
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir, cmd.Stderr = dir, &said
	if o.ErrTTY && !o.Quiet {
		cmd.Stderr = o.Err
	}
	err := cmd.Run()
	return strings.TrimSpace(said.String()), err
}

// FindProgram is where a shell would find a program.
func FindProgram(name string) (string, error) { return exec.LookPath(name) }

// GitRemotes returns the first URLs of the work tree's remotes by name; none when
// dir is in no work tree, or git is not there.
func GitRemotes(ctx context.Context, dir string) map[string]string {
	first := map[string]string{}
	for name, urls := range remotesOf(ctx, dir, "--get-regexp", `^remote\..*\.url$`) {
		first[name] = urls[0]
	}
	return first
}

// OwnRemotes returns every URL that the work tree's own configuration has for a
// remote, by name: those to fetch from and those to push to.
func OwnRemotes(ctx context.Context, dir string) map[string][]string {
	return remotesOf(ctx, dir, "--local", "--get-regexp", `^remote\..*\.(push)?url$`)
}

// remotesOf reads keys of git's configuration that end in a word after the
// remote's name.
func remotesOf(ctx context.Context, dir string, which ...string) map[string][]string {
	out, err := Git(ctx, dir, append([]string{"config", "--null"}, which...)...)
	if err != nil {
		return nil
	}
	remotes := map[string][]string{}
	for entry := range strings.SplitSeq(out, "\x00") {
		key, value, ok := strings.Cut(entry, "\n")
		name := strings.TrimPrefix(key, "remote.")
		if ok {
			name = name[:strings.LastIndexByte(name, '.')]
			remotes[name] = append(remotes[name], value)
		}
	}
	return remotes
}

// installGit returns the command that installs git on this operating system.
func installGit() string {
	switch runtime.GOOS {
	case "darwin":
		return "xcode-select --install"
	case "windows":
		return "winget install Git.Git"
	}
	return "apt-get install git"
}
