package deploy

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/builder/source"
	"paas/cli/command"
	"paas/cluster"
)

// Verb returns the command "paas deploy".
func Verb() *command.Verb {
	return &command.Verb{Name: "deploy", Group: command.GroupStart,
		Summary: "deploy a directory, an image or a Git URL", Args: "[DIR]", Takes: command.UpToOne,
		Needs: command.NeedsApp, Changes: true, Run: deploy,
		About: "Uploads DIR, including uncommitted changes, but without .git and the files in .gitignore and\n" +
			".paasignore. DIR defaults to the current directory. In a subdirectory of a git repository it defaults to\n" +
			"the repository's root if that is an app, unless -a, PAAS_APP or a nearer paas.toml names the app. Ctrl-C\n" +
			"cancels the deployment until the rollout starts; after that, it continues in the background. With\n" +
			"--canary, or canary under [deploy] in paas.toml, the new release runs alongside the current one, by\n" +
			"default for 5 minutes, and is rolled back if it has more errors or slower responses. --dry-run builds\n" +
			"the image, but neither tests nor releases it.\n" +
			"Later deployments keep the commands, Dockerfile, port, memory and health check, unless paas.toml has them.",
		Flags: slices.Concat(command.WaitFlags(&cli.StringFlag{Name: "image", Usage: "`IMAGE`: deploy a prebuilt image instead of a directory"},
			&cli.StringFlag{Name: "message", Aliases: []string{"m"}, Usage: "`TEXT`: release description"},
			&cli.StringFlag{Name: "canary",
				Usage: "`PERCENT`: send this share of requests to the new release first, such as 10%; 0 disables the canary"},
			command.DryRunFlag(),
			&cli.BoolFlag{Name: "no-test", Usage: "skip the test step"},
			&cli.BoolFlag{Name: "fresh", Usage: "pull base images again and build without the cache"}),
			rehearsalFlags(), archiveFlags(), settingsFlags(), gitFlags()),
		Examples: []string{"paas deploy", "paas deploy ./site -a blog", "paas deploy --canary 10%", "paas deploy --rehearse",
			"paas deploy --image registry.example.com/blog:1.2 --port 3000 --memory 512M",
			"paas deploy --image blog:dev --local", "paas deploy --archive blog.tar.gz",
			"paas deploy --git https://git.example.com/team/shop.git#v1.2"}}
}

func deploy(ctx context.Context, in *command.Invocation) error {
	image := in.String("image")
	if image != "" && len(in.Args) > 0 {
		return cluster.Invalid("arguments", "cannot deploy both a directory and an image").WithHint("specify only one")
	}
	d, err := rolloutOf(in)
	if err != nil {
		return err
	}
	uploads, err := uploadsImage(in)
	if err != nil {
		return err
	}
	repository, err := gitRequest(in)
	if err != nil {
		return err
	}
	send := func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.Client.DeployImage(ctx, in.App,
			api.DeployImage{Image: image, Settings: d.settings, Rehearse: d.rehearse,
				Canary: in.String("canary"), Fresh: in.Bool("fresh"), DryRun: in.Bool("dry-run")}, report)
	}
	if repository != nil {
		repository.Settings, repository.Rehearse = d.settings, d.rehearse
		send = sendGit(in, repository)
	} else if uploads {
		send = d.uploadImage
	} else if image == "" {
		cwd, err := os.Getwd()
		if err != nil {
			return fmt.Errorf("get the current directory: %w", err)
		}
		source, err := chooseSource(cwd, in.Arg(0), in.Source)
		if err != nil {
			return err
		}
		if source.note != "" {
			in.Out.Notef("%s\n", source.note)
		}
		send = func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
			return d.upload(ctx, source, report)
		}
	}
	if in.MayAsk() { // otherwise the server warns during the build
		if err := in.ConfirmFileLoss(ctx); err != nil {
			return err
		}
	}
	return d.follow(ctx, send)
}

// rolloutOf checks the flags that all sources of paas deploy share.
func rolloutOf(in *command.Invocation) (d *Rollout, err error) {
	if text := in.String("message"); text != "" {
		if err := cluster.ValidateLine("message", text); err != nil {
			return nil, err
		}
	}
	if share := in.String("canary"); share != "" {
		if _, err := cluster.ParsePercent(share); err != nil {
			return nil, err
		}
	}
	d = &Rollout{Invocation: in}
	if d.rehearse, err = rehearsalMode(in); err == nil {
		d.settings, err = readSettings(in)
	}
	return d, err
}

// follow shows the progress of send, and prints its result.
func (d *Rollout) follow(ctx context.Context, send func(context.Context, func(api.Progress)) (*api.DeployResult, error)) error {
	in, began := d.Invocation, time.Now()
	if err := in.Follow(ctx, d.Leave, func(ctx context.Context, report func(api.Progress)) error { return d.Run(ctx, report, send) }); err != nil {
		return err
	}
	if d.Result != nil && d.Result.Preview != nil && !in.JSONStream() {
		return in.PrintPreview(d.Result.Preview)
	}
	if d.Result != nil && d.Result.Rehearsal != nil && !in.JSONStream() {
		return printRehearsal(in, d.Result)
	}
	return in.Report(d.Result, time.Since(began))
}

// Rollout is one deploy and how far it came.
type Rollout struct {
	*command.Invocation
	Result *api.DeployResult
	Begun  *api.DeployResult // the deployment, once there is one: it no longer depends on us

	settings api.DeploySettings
	rehearse api.RehearsalMode
}

// Run deploys. With --detach it returns as soon as the rollout has started.
func (d *Rollout) Run(ctx context.Context, report func(api.Progress),
	send func(context.Context, func(api.Progress)) (*api.DeployResult, error)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	res, err := send(ctx, func(p api.Progress) {
		report(p)
		if p.Result != nil && p.Result.Deployment != "" {
			d.Begun = p.Result
			if d.Bool("detach") {
				cancel(api.ErrDetached)
			}
		}
	})
	d.Result = res
	if context.Cause(ctx) == api.ErrDetached {
		d.Result, err = d.Begun, nil
	}
	return err
}

// Leave describes the state of the rollout for a user that stops waiting.
func (d *Rollout) Leave() command.DetachNotice {
	if d.rehearse != "" {
		return command.DetachNotice{Message: "the rehearsal was cancelled, and its copies are being removed", Hint: "try again: " + d.RetryLine()}
	}
	if d.Begun == nil {
		return command.DetachNotice{Message: "the deployment was cancelled before the rollout started",
			Hint: "try again: " + d.RetryLine()}
	}
	return d.LeaveDeployment(d.Begun)
}

func (d *Rollout) upload(ctx context.Context, tree sourceTree, report func(api.Progress)) (*api.DeployResult, error) {
	request := api.DeploySource{Description: d.String("message"), Canary: d.String("canary"),
		Fresh: d.Bool("fresh"), NoTest: d.Bool("no-test"), DryRun: d.Bool("dry-run"), Rehearse: d.rehearse, Settings: d.settings}
	return tree.upload(ctx, d.Client, d.App, request, report)
}

// Directory deploys the directory at an absolute path, like "paas deploy DIR".
func Directory(
	ctx context.Context, c *api.Client, app cluster.AppName, dir string, request api.DeploySource, report func(api.Progress),
) (*api.DeployResult, error) {
	if err := checkDir(dir, dir); err != nil {
		return nil, err
	}
	return treeAt(dir).upload(ctx, c, app, request, report)
}

// upload sends the tree while it is read.
func (tree sourceTree) upload(
	ctx context.Context, c *api.Client, app cluster.AppName, request api.DeploySource, report func(api.Progress),
) (*api.DeployResult, error) {
	request.AppFolder = tree.appFolder
	if hash, dirty := gitHead(ctx, tree.dir); hash != "" && !dirty {
		request.Commit, request.CommitInfo = hash, describeCommit(ctx, tree.dir, hash)
	}
	r, w := io.Pipe()
	archived := make(chan error, 1) // sent once
	go func() {
		err := source.Archive(ctx, tree.dir, w)
		w.CloseWithError(err)
		archived <- err
	}()
	request.Archive = r
	res, err := c.DeploySource(ctx, app, request, report)
	_ = r.Close() // an upload that was refused is not read to its end
	if bad := <-archived; bad != nil && cluster.KindOf(bad) == cluster.KindBuildFailed {
		return res, bad // why the server saw the upload break off
	}
	return res, err
}
