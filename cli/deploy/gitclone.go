package deploy

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

func gitCloneVerb() *command.Verb {
	return &command.Verb{Name: "clone", Summary: "get an app's repository, connected for git push", Args: "APP [DIR]",
		Takes: command.Arity{Min: 0, Max: 2}, Needs: command.NeedsServer,
		About: "DIR is a new or an empty folder; the app's name if it is not given. git knows the server's\ncertificate and your login there, as after paas git remote.",
		Flags: []cli.Flag{&cli.StringFlag{Name: "app", Aliases: []string{"a"},
			Usage: "`NAME` of the app; then the argument is DIR"},
			&cli.StringFlag{Name: "remote", Aliases: []string{"r"}, Usage: "`NAME` of the git remote", Value: "paas"}},
		Examples: []string{"paas git clone blog", "paas git clone blog ~/src/blog -r staging"}, Run: gitClone}
}

func gitClone(ctx context.Context, in *command.Invocation) error {
	remote, err := RemoteName(in)
	if err != nil {
		return err
	}
	name, dir, err := cloneArguments(in)
	if err != nil {
		return err
	}
	app, err := in.Client.App(ctx, name)
	if err != nil {
		return err
	}
	made, err := createCloneDir(dir)
	if err != nil {
		return err
	}
	branch, err := cloneRepository(ctx, in, dir, remote, app)
	if err != nil {
		return errors.Join(err, removeFailedClone(dir, made))
	}
	return in.Print(cloneResult{app.Name, dir, branch}, func(o *display.Output) {
		if branch == "" {
			o.Done("%s is connected to %s, whose repository is empty", dir, name)
			o.Notef("  Nothing was pushed to it yet: paas deploy keeps no source.\n")
			o.Next("cd "+display.ShellWord(dir), "git push "+remote+" main")
			return
		}
		o.Done("%s is in %s, on branch %s", name, dir, branch)
		o.Next("cd "+display.ShellWord(dir), "git push "+remote+" "+branch)
	})
}

// cloneArguments returns the app to clone and the target directory.
func cloneArguments(in *command.Invocation) (app cluster.AppName, dir string, err error) {
	words := in.Args
	if in.IsSet("app") {
		words = append([]string{in.String("app")}, words...)
	}
	switch len(words) {
	case 0:
		return "", "", cluster.Invalid("app", "the app is missing").
			WithHint("name it: paas git clone APP; list them with: paas apps")
	case 1:
		words = append(words, words[0])
	case 2:
	default:
		return "", "", cluster.Invalid("arguments", "paas git clone takes an app and a folder").
			Because("%d names were given", len(words))
	}
	if words[1] == "" {
		words[1] = words[0]
	}
	app = cluster.AppName(words[0])
	return app, words[1], app.Validate()
}

// cloneResult is the JSON output of "git clone".
type cloneResult struct {
	App    cluster.AppName `json:"app"`
	Dir    string          `json:"dir"`
	Branch string          `json:"branch"` // "" if the repository is empty
}

// cloneRepository creates a work tree in the empty directory dir and returns its branch. It configures the remote
// before it fetches, because a plain git clone has neither the server's CA nor the credentials.
func cloneRepository(ctx context.Context, in *command.Invocation, dir, remote string, app *api.AppInfo) (string, error) {
	if _, err := command.Git(ctx, dir, "init", "--quiet"); err != nil {
		return "", err
	}
	if _, err := connectGit(ctx, in, dir, remote, GitURL(in, app.GitURL)); err != nil {
		return "", err
	}
	if said, err := command.GitShown(ctx, in.Out, dir, "fetch", remote); err != nil {
		return "", cluster.Errorf(cluster.KindUnavailable, "git", "the repository was not fetched").Because("%s", said).
			WithHint("see whether the server answers: paas status").Wrap(err)
	}
	refs, err := command.Git(ctx, dir, "for-each-ref", "--format=%(refname:lstrip=3)", "refs/remotes/"+remote)
	if err != nil {
		return "", err
	}
	branch := deployedBranch(app.DeployBranch, strings.Fields(refs))
	if branch == "" {
		_, err := command.Git(ctx, dir, "symbolic-ref", "HEAD", "refs/heads/main")
		return "", err
	}
	_, err = command.Git(ctx, dir, "checkout", "--quiet", "-B", branch, "--track", remote+"/"+branch)
	return branch, err
}

// deployedBranch returns the branch to check out, preferring the branch that deploys the app.
func deployedBranch(deploys string, branches []string) string {
	for _, b := range []string{deploys, "main", "master"} {
		if b != "" && slices.Contains(branches, b) {
			return b
		}
	}
	if len(branches) == 0 {
		return ""
	}
	return slices.Min(branches)
}

// createCloneDir creates dir, or accepts an existing empty one. made reports whether it was created.
func createCloneDir(dir string) (made bool, err error) {
	inside, err := os.ReadDir(dir)
	switch {
	case err == nil && len(inside) > 0:
		return false, cluster.Conflict("folder", "%s is there already, and not empty", dir).
			WithHint("name another folder: paas git clone APP DIR")
	case err == nil:
		return false, nil
	case !errors.Is(err, os.ErrNotExist):
		return false, cluster.Invalid("folder", "%s cannot be used", dir).Because("%v", api.RootCause(err))
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return false, cluster.Invalid("folder", "%s cannot be made", dir).Because("%v", api.RootCause(err))
	}
	return true, nil
}

// removeFailedClone removes the files of a failed clone, and dir itself if the clone created it.
func removeFailedClone(dir string, made bool) error {
	if made {
		return os.RemoveAll(dir)
	}
	return os.RemoveAll(filepath.Join(dir, ".git"))
}
