package reviews

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// Verb returns the command "paas reviews".
func Verb() *command.Verb {
	branch := &cli.StringFlag{Name: "branch", Usage: "`BRANCH`: a branch instead of a pull request"}
	return &command.Verb{Name: "reviews", Aliases: []string{"previews"}, Group: command.GroupChange,
		Summary: "run an app for each pull request", Examples: []string{"paas reviews", "paas reviews on"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list pull requests and their review apps", Needs: command.NeedsApp, Projects: true,
				Run: list, Examples: []string{"paas reviews list"}},
			{Name: "on", Summary: "turn on review apps, or change their settings", Needs: command.NeedsApp, Projects: true, Changes: true, Run: turnOn,
				About: "Each open pull request of the app's source gets an app with its own empty databases, up to --max. An\n" +
					"untrusted pull request needs an approval first. The app sleeps after 30 minutes without a request, and\n" +
					"is destroyed with its data when the pull request closes, or 7 days after its last deployment. It has\n" +
					"none of the app's variables unless --inherit names them. Settings that you omit stay as they are.\n" +
					"Removing a variable from --inherit, or --no-copy-data, destroys the review apps that had access and\n" +
					"creates them again.\n\n" +
					"With -p, each pull request gets a temporary environment of the whole project, from its own Compose file.\n" +
					"--inherit then names shared variables, and --copy-data also fills volumes.",
				Flags: []cli.Flag{
					&cli.StringSliceFlag{Name: "inherit", Usage: "`KEY`: a variable or a pattern of variables that trusted review apps get; repeat it, or pass none"},
					&cli.IntFlag{Name: "max", Value: cluster.DefaultMaxReviews, Usage: "`N`: maximum number of review apps"},
					&cli.BoolFlag{Name: "copy-data", Usage: "start the databases of trusted review apps from the app's latest backups"},
					&cli.BoolFlag{Name: "no-copy-data", Usage: "start the databases empty, which is the default"},
					command.YesFlag()},
				Examples: []string{"paas reviews on", "paas reviews on --inherit STRIPE_TEST_KEY --max 10"}},
			{Name: "off", Summary: "turn off review apps, and destroy them with their data", Needs: command.NeedsApp, Projects: true, Changes: true,
				Flags: []cli.Flag{command.YesFlag()}, Run: turnOff, Examples: []string{"paas reviews off --yes"}},
			{Name: "create", Aliases: []string{"deploy"}, Summary: "create the review app of a branch, or deploy a pull request again",
				Args: "[NUMBER]", Takes: command.UpToOne, Needs: command.NeedsApp, Projects: true, Changes: true,
				About: "The branch is in the app's source, or without one in the repository that you push to. Its review app\n" +
					"follows it until the branch is deleted.",
				Flags: []cli.Flag{branch}, Run: create, Examples: []string{"paas reviews create --branch new-prices", "paas reviews create 12"}},
			{Name: "approve", Summary: "allow one commit of a pull request that is not trusted", Args: "NUMBER", Takes: command.One,
				NumberFirst: true, Needs: command.NeedsApp, Projects: true, Changes: true, Run: approve,
				About: "Read the commit first: it will be built and run on your nodes. A commit from a fork gets no inherited\n" +
					"variables, data, links or registry logins. A commit in a branch of the repository gets them; it needs an\n" +
					"approval if the pull request's author is a bot, or is not known to have write access. Each later commit\n" +
					"needs its own approval.",
				Flags:    []cli.Flag{&cli.StringFlag{Name: "commit", Usage: "`HASH`: the full hash of the commit that you have read"}},
				Examples: []string{"paas reviews approve 12 --commit 4f2c9e1d8b7a6c5e4f3a2b1c0d9e8f7a6b5c4d3e"}},
			{Name: "destroy", Aliases: []string{"rm"}, Summary: "destroy a review app with its data", Args: "[NUMBER]",
				Takes: command.UpToOne, Needs: command.NeedsApp, Projects: true, Changes: true, Run: destroy,
				About: "An open pull request gets a new review app with its next commit.",
				Flags: []cli.Flag{branch, command.YesFlag()}, Examples: []string{"paas reviews destroy 12 --yes"}},
		}}
}

func list(ctx context.Context, in *command.Invocation) error {
	all, err := in.Client.For(in.Unit()).Reviews(ctx)
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) { show(o, in.Unit(), all) })
}

func show(o *display.Output, u cluster.Unit, all *api.ReviewList) {
	if all.Settings == nil {
		o.Notef("Review apps are off.\n")
		o.Next("paas reviews on " + u.Flag())
		return
	}
	var rows [][]string
	for _, r := range all.Reviews {
		rows = append(rows, []string{string(r.ID), o.State(glyphs[r.State], string(r.State)), fmt.Sprintf("%.7s", r.Head.Commit),
			cmp.Or(string(r.Project), string(r.App)), r.URL, format.Excerpt(r.Head.Title, 50)})
	}
	if len(rows) == 0 {
		o.Notef("No open pull requests.\n")
	} else {
		o.Table([]string{"REVIEW", "STATE", "COMMIT", "APP", "URL", "TITLE"}, rows)
	}
	for _, r := range all.Reviews {
		explain(o, u, r)
	}
	o.Notef("%s\n", describe(*all.Settings))
	for _, w := range all.Warnings {
		o.Warnf("%s", format.OneLine(w))
	}
}

var glyphs = map[api.ReviewState]display.Glyph{api.ReviewUnapproved: display.Warn, api.ReviewQueued: display.Busy,
	api.ReviewDeploying: display.Busy, api.ReviewLive: display.Good, api.ReviewFailed: display.Bad,
	api.ReviewSkipped: display.Idle, api.ReviewRemoved: display.Idle}

// explain prints why a review is not live, and what to do.
func explain(o *display.Output, u cluster.Unit, r api.ReviewInfo) {
	if r.Reason == "" {
		return
	}
	o.Notef("%s: %s\n", r.ID.Describe(), format.OneLine(r.Reason))
	switch {
	case r.State == api.ReviewUnapproved:
		if r.Head.Unverified != "" {
			o.Notef("An approval gives it the variables and data that review apps inherit.\n")
		}
		o.Next(fmt.Sprintf("paas reviews approve %s --commit %s %s", r.ID, r.Head.Commit, u.Flag()))
	case r.State == api.ReviewFailed && r.App != "" && r.Result.Build != "":
		o.Next(fmt.Sprintf("paas builds logs %s -a %s", r.Result.Build, r.App))
	}
}

func describe(s cluster.ReviewSettings) string {
	inherit, data := "no variables", "empty databases"
	if len(s.Inherit) > 0 {
		inherit = strings.Join(s.Inherit, ", ")
	}
	if s.CopyData {
		data = "a copy of the app's data"
	}
	return fmt.Sprintf("Up to %s, with %s; they inherit %s.", format.Count(cmp.Or(s.Max, cluster.DefaultMaxReviews), "review app"), data, inherit)
}

func turnOn(ctx context.Context, in *command.Invocation) error {
	var inherit []string
	for _, keys := range in.StringSlice("inherit") {
		inherit = append(inherit, strings.Split(keys, ",")...)
	}
	if slices.Equal(inherit, []string{"none"}) {
		inherit = nil
	}
	wanted := cluster.ReviewSettings{Inherit: inherit, Max: in.Int("max"), CopyData: in.Bool("copy-data")}
	switch err := wanted.Validate(); {
	case err != nil:
		return err
	case wanted.Max == 0:
		return cluster.Invalid("reviews", "0 is out of range for --max").WithHint("to run none: paas reviews off")
	case wanted.CopyData && in.Bool("no-copy-data"):
		return cluster.Invalid("arguments", "cannot use both --copy-data and --no-copy-data").WithHint("specify only one")
	}
	before, err := in.Client.For(in.Unit()).Reviews(ctx)
	if err != nil {
		return err
	}
	if s := before.Settings; s != nil {
		if !in.IsSet("inherit") {
			wanted.Inherit = s.Inherit
		}
		if !in.IsSet("max") {
			wanted.Max = s.Max
		}
		if !in.IsSet("copy-data") {
			wanted.CopyData = s.CopyData && !in.Bool("no-copy-data")
		}
	}
	if err := confirmRevocation(ctx, in, before, wanted); err != nil {
		return err
	}
	all, err := in.Client.For(in.Unit()).SetReviews(ctx, wanted)
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		o.Done("review apps are on for %s", in.Unit().Name())
		show(o, in.Unit(), all)
	})
}

// confirmRevocation asks before a change of the settings that replaces existing review apps.
func confirmRevocation(ctx context.Context, in *command.Invocation, before *api.ReviewList, wanted cluster.ReviewSettings) error {
	exists := slices.ContainsFunc(before.Reviews, func(r api.ReviewInfo) bool { return r.App != "" || r.Project != "" })
	if !exists || before.Settings == nil || !before.Settings.RevokedBy(wanted) {
		return nil
	}
	return in.Confirm(ctx, "Review apps lose access to a variable or to the data. Destroy them with their data, and create them again?")
}

func turnOff(ctx context.Context, in *command.Invocation) error {
	if err := in.Confirm(ctx, "Destroy all review apps of "+in.Unit().Name()+" with their data?"); err != nil {
		return err
	}
	if err := in.Client.For(in.Unit()).RemoveReviews(ctx); err != nil {
		return err
	}
	return in.Print(api.ReviewList{Reviews: []api.ReviewInfo{}}, func(o *display.Output) { o.Done("review apps are off for %s", in.Unit().Name()) })
}

// chosen returns the review that the argument or --branch names.
func chosen(in *command.Invocation) (api.ReviewRef, error) {
	id := cluster.ReviewID(strings.TrimPrefix(in.Arg(0), "#"))
	if in.IsSet("branch") == (id != "") {
		return api.ReviewRef{}, cluster.Invalid("arguments", "specify either a pull request or --branch").
			WithHint("list the reviews: paas reviews " + in.Unit().Flag())
	}
	if id == "" {
		id = cluster.BranchReview(in.String("branch"))
	}
	err := id.Validate()
	if e, ok := errors.AsType[*cluster.Error](err); ok && e.Code == "review" {
		err = e.WithHint("name a branch with --branch, or list the reviews: paas reviews " + in.Unit().Flag())
	}
	return api.ReviewRef{ID: id}, err
}

func create(ctx context.Context, in *command.Invocation) error {
	ref, err := chosen(in)
	if err != nil {
		return err
	}
	r, err := in.Client.For(in.Unit()).DeployReview(ctx, ref)
	if err != nil {
		return err
	}
	return showChange(in, r)
}

func showChange(in *command.Invocation, r *api.ReviewInfo) error {
	return in.Print(r, func(o *display.Output) {
		o.Done("the review app of %s is %s", r.ID.Describe(), r.State)
		explain(o, in.Unit(), *r)
		if r.Reason == "" {
			o.Next("paas reviews " + in.Unit().Flag())
		}
	})
}

func approve(ctx context.Context, in *command.Invocation) error {
	ref, err := chosen(in)
	if err != nil {
		return err
	}
	commit := strings.ToLower(in.String("commit"))
	if commit == "" {
		return cluster.Invalid("commit", "--commit is required").Because("an approval applies to exactly one commit").
			WithHint("list the commits: paas reviews " + in.Unit().Flag())
	}
	if err := cluster.ValidateCommit(commit); err != nil {
		return err
	}
	r, err := in.Client.For(in.Unit()).ApproveReview(ctx, api.ReviewApproval{ID: ref.ID, Commit: commit})
	if err != nil {
		return err
	}
	return showChange(in, r)
}

func destroy(ctx context.Context, in *command.Invocation) error {
	ref, err := chosen(in)
	if err != nil {
		return err
	}
	if err := in.Confirm(ctx, "Destroy the review app of "+ref.ID.Describe()+" with its data?"); err != nil {
		return err
	}
	if err := in.Client.For(in.Unit()).DestroyReview(ctx, ref); err != nil {
		return err
	}
	return in.Print(ref, func(o *display.Output) { o.Done("the review app of %s is being destroyed", ref.ID.Describe()) })
}
