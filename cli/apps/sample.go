package apps

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/project/sample"
)

// SampleVerb returns the command "paas sample".
func SampleVerb() *command.Verb {
	return &command.Verb{Name: "sample", Group: command.GroupStart, Summary: "create a sample site for a first deployment",
		Args: "NAME", Takes: command.One, Run: writeSample,
		About:    "Creates the directory NAME with a git repository. The site builds without a base image or network access.",
		Examples: []string{"paas sample hello && cd hello && paas apps create && git push paas main"}}
}

func writeSample(ctx context.Context, in *command.Invocation) error {
	name := in.Arg(0)
	if err := cluster.AppName(filepath.Base(name)).Validate(); err != nil {
		return err
	}
	if entries, err := os.ReadDir(name); err == nil && len(entries) > 0 {
		return cluster.Conflict("folder", "%s already exists", name).WithHint("choose another name: paas sample NAME")
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return cluster.Invalid("folder", "cannot create %s", name).Because("%v", err)
	}
	if err := os.MkdirAll(name, 0o755); err != nil {
		return cluster.Invalid("folder", "cannot create %s", name).Because("%v", err)
	}
	if err := copyFiles(name, sample.Files()); err != nil {
		return fmt.Errorf("write the sample: %w", err)
	}
	if err := commitSample(ctx, name); err != nil {
		return err
	}
	return in.Print(struct {
		Folder string `json:"folder"`
	}{name}, func(o *display.Output) {
		o.Done("%s is ready", name)
		o.Next("cd "+name+" && paas apps create", "git push paas main")
	})
}

// copyFiles writes files with ordinary rights: embedded ones are read-only.
func copyFiles(dir string, files fs.FS) error {
	return fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, name), data, 0o644)
	})
}

// commitSample makes the first commit, without a signature: that would ask for a password. Where git
// knows no author this folder gets one, so that the next commits work, too.
func commitSample(ctx context.Context, dir string) error {
	if _, err := command.Git(ctx, dir, "init", "--quiet", "--initial-branch=main"); err != nil {
		return err
	}
	var steps [][]string
	if _, err := command.Git(ctx, dir, "config", "user.email"); err != nil {
		steps = [][]string{{"config", "user.name", "paas"}, {"config", "user.email", "paas@localhost"}}
	}
	for _, args := range append(steps, []string{"add", "--all"},
		[]string{"-c", "commit.gpgsign=false", "commit", "--quiet", "--message=A first page"}) {
		if _, err := command.Git(ctx, dir, args...); err != nil {
			return err
		}
	}
	return nil
}
