package deploy

import (
	"context"
	"fmt"
	"io"
	"os"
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
		Summary: "build and roll out a folder or an image (git push does the same)", Args: "[DIR]", Takes: command.UpToOne,
		Needs: command.NeedsApp, Changes: true, Run: deploy,
		About: "DIR is sent as it lies there, committed or not, without .git and what .gitignore and .paasignore\n" +
			"name. Without DIR it is the current folder. In a folder of a repository it is all of that, unless\n" +
			"-a names the app. Ctrl-C before the rollout cancels everything; after that the rollout goes on.\n" +
			"With --canary, or canary in paas.toml's [deploy], the new release runs beside the\n" +
			"current one for 5 minutes, and is taken back if it fails more requests or answers them slower.",
		Flags: command.WaitFlags(&cli.StringFlag{Name: "image", Usage: "deploy the prebuilt image `REF` instead"},
			&cli.StringFlag{Name: "message", Aliases: []string{"m"}, Usage: "what the release's description says: `TEXT`"},
			&cli.StringFlag{Name: "canary", Usage: "give the new release `SHARE` of the requests first, such as 10%; 0 for none"},
			&cli.BoolFlag{Name: "fresh", Usage: "ask for base images anew, and run every step of the build again"}),
		Examples: []string{"paas deploy", "paas deploy ./site -a blog", "paas deploy --canary 10%",
			"paas deploy --image registry.example.com/blog:1.2"}}
}

func deploy(ctx context.Context, in *command.Invocation) error {
	image := in.String("image")
	if image != "" && len(in.Args) > 0 {
		return cluster.Invalid("arguments", "a folder and an image cannot be deployed at once").WithHint("give one of them")
	}
	if text := in.String("message"); text != "" {
		if err := cluster.ValidateLine("message", text); err != nil {
			return err
		}
	}
	if share := in.String("canary"); share != "" {
		if _, err := cluster.ParsePercent(share); err != nil {
			return err
		}
	}
	d := &Rollout{Invocation: in}
	send := func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.Client.DeployImage(ctx, in.App,
			api.DeployImage{Image: image, Canary: in.String("canary"), Fresh: in.Bool("fresh")}, report)
	}
	if image == "" {
		cwd, err := os.Getwd()
		if err != nil {
			return fmt.Errorf("find the current folder: %w", err)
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
	began := time.Now()
	if err := in.Follow(ctx, d.Leave, func(ctx context.Context, report func(api.Progress)) error { return d.Run(ctx, report, send) }); err != nil {
		return err
	}
	return in.Report(d.Result, time.Since(began))
}

// Rollout is one deploy and how far it came.
type Rollout struct {
	*command.Invocation
	Result *api.DeployResult
	Begun  *api.DeployResult // the deployment, once there is one: it no longer depends on us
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
				cancel(command.ErrWaited)
			}
		}
	})
	d.Result = res
	if context.Cause(ctx) == command.ErrWaited {
		d.Result, err = d.Begun, nil
	}
	return err
}

// Leave describes the state of the rollout for a user that stops waiting.
func (d *Rollout) Leave() command.DetachNotice {
	if d.Begun == nil {
		return command.DetachNotice{Message: "the deploy was cancelled before anything was rolled out",
			Hint: "deploy again: paas " + d.Verb.Path() + " -a " + string(d.App)}
	}
	return d.LeaveDeployment(d.Begun)
}

// upload sends the tree while it is read.
func (d *Rollout) upload(ctx context.Context, tree sourceTree, report func(api.Progress)) (*api.DeployResult, error) {
	request := api.DeploySource{Description: d.String("message"), Canary: d.String("canary"), AppFolder: tree.appFolder,
		Fresh: d.Bool("fresh")}
	if hash, dirty := gitHead(ctx, tree.dir); hash != "" && !dirty {
		request.Commit = hash
	}
	r, w := io.Pipe()
	archived := make(chan error, 1) // sent once
	go func() {
		err := source.Archive(ctx, tree.dir, w)
		w.CloseWithError(err)
		archived <- err
	}()
	request.Archive = r
	res, err := d.Client.DeploySource(ctx, d.App, request, report)
	_ = r.Close() // an upload that was refused is not read to its end
	if bad := <-archived; bad != nil && cluster.KindOf(bad) == cluster.KindBuildFailed {
		return res, bad // why the server saw the upload break off
	}
	return res, err
}
