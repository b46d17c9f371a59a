package deploy

import (
	"cmp"
	"context"
	"slices"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// UpdatesVerb returns the command "paas updates".
func UpdatesVerb() *command.Verb {
	return &command.Verb{Name: "updates", Group: command.GroupChange, Summary: "find newer images, and deploy them automatically",
		Examples: []string{"paas updates", "paas updates set --policy patch -a blog"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list the prebuilt images of apps, and their newer versions",
				Needs: command.NeedsServer, Projects: true, Run: listUpdates,
				About: "This asks the registries about the images that were not checked in the last hour. A viewer sees the\n" +
					"stored results. UPDATE is a newer patch version, or a new digest of the same tag. NEWEST is a version\n" +
					"that the policy never deploys.",
				Flags: append(command.AppFlags(),
					&cli.BoolFlag{Name: "check", Usage: "ask the registries even if there are recent results"}),
				Examples: []string{"paas updates list", "paas updates list --check -p shop"}},
			{Name: "start", Summary: "deploy the available image now", Needs: command.NeedsApp, Changes: true, Run: startUpdate,
				About:    "The update first backs up volumes and linked databases, and is rolled back if it fails. It needs no policy.",
				Examples: []string{"paas updates start -a blog"}},
			{Name: "set", Summary: "set the update policy or the maintenance window", Needs: command.NeedsApp, Projects: true,
				Changes: true, Run: setUpdates,
				About: "notify checks daily and fires an alert. digest deploys the same tag when it moves, and patch also the\n" +
					"newest X.Y.* with the same suffix. An image that fails is rolled back, and not tried again. In a\n" +
					"project, the apps that the policy does not suit are skipped.",
				Flags: []cli.Flag{&cli.StringFlag{Name: "policy", Usage: "`POLICY`: off, notify, digest or patch"},
					&cli.StringFlag{Name: "schedule", Usage: "`CRON`: start of the maintenance window; daily at 03:00 by default"},
					&cli.StringFlag{Name: "timezone", Usage: "`ZONE`: time zone of the schedule; UTC by default"}},
				Examples: []string{"paas updates set --policy digest -a blog",
					"paas updates set -p shop --policy patch --schedule '0 3 * * sun'"}},
		}}
}

// selectImages returns the images of the selected app or project, or else all.
func selectImages(ctx context.Context, in *command.Invocation) ([]api.ImageStatus, error) {
	if in.Project == "" && (in.App != "" || in.IsSet("app") || in.IsSet("remote")) {
		if in.App == "" {
			if err := in.FindApp(ctx); err != nil {
				return nil, err
			}
		}
		one, err := in.Client.ImageStatus(ctx, in.App)
		if err != nil {
			return nil, err
		}
		return []api.ImageStatus{*one}, nil
	}
	all, err := in.Client.ImageUpdates(ctx)
	if err != nil || in.Project == "" {
		return all, err
	}
	_, err = in.Client.Project(ctx, in.Project)
	return slices.DeleteFunc(all, func(s api.ImageStatus) bool { return s.Project != in.Project }), err
}

func listUpdates(ctx context.Context, in *command.Invocation) error {
	all, err := selectImages(ctx, in)
	if err != nil {
		return err
	}
	for i, s := range all {
		if !s.Stale && (!in.Bool("check") || !slices.Contains(s.Policies, cluster.UpdatesNotify)) {
			continue
		}
		if checked, err := in.Client.CheckImage(ctx, s.App); err == nil {
			all[i] = *checked
		} else if cluster.KindOf(err) != cluster.KindForbidden || in.Bool("check") && in.App != "" {
			return err
		}
	}
	return in.Print(all, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("No app runs a prebuilt image.\n")
			o.Next("paas rebuild --all")
			return
		}
		var rows [][]string
		for _, s := range all {
			newest := "-"
			if s.Newest != "" {
				_, newest = cluster.SplitImage(s.Newest)
			}
			rows = append(rows, []string{string(s.App), cmp.Or(s.Image, "-"), s.Summary(), newest, string(s.Policy)})
		}
		o.Table([]string{"APP", "IMAGE", "UPDATE", "NEWEST", "POLICY"}, rows)
		printUpdateNotes(o, all)
	})
}

func startUpdate(ctx context.Context, in *command.Invocation) error {
	s, err := in.Client.ImageStatus(ctx, in.App)
	if err == nil && s.Stale {
		_, err = in.Client.CheckImage(ctx, in.App)
	}
	if err == nil {
		s, err = in.Client.StartUpdate(ctx, in.App)
	}
	if err != nil {
		return err
	}
	return in.Print(s, func(o *display.Output) {
		o.Done("The update of %s has started", in.App)
		o.Next("paas updates -a " + string(in.App))
	})
}

func printUpdateNotes(o *display.Output, all []api.ImageStatus) {
	for _, s := range all {
		for _, note := range s.Notes() {
			o.Notef("%s: %s\n", s.App, note)
		}
	}
}

func setUpdates(ctx context.Context, in *command.Invocation) error {
	want := cluster.UpdateSettings{Policy: cluster.UpdatePolicy(in.String("policy")), Schedule: in.String("schedule"),
		Timezone: in.String("timezone")}
	for _, flag := range []string{"policy", "schedule", "timezone"} {
		if in.IsSet(flag) && in.String(flag) == "" {
			return cluster.Invalid("updates", "--%s is empty", flag).WithHint("give it a value, or omit it")
		}
	}
	if want == (cluster.UpdateSettings{}) {
		return cluster.Invalid("updates", "no setting was given").WithHint("add --policy, --schedule or --timezone")
	}
	if err := want.Validate(); err != nil {
		return err
	}
	all, err := selectImages(ctx, in)
	if err != nil {
		return err
	}
	changed := []api.ImageStatus{}
	for _, s := range all {
		now, err := in.Client.SetUpdatePolicy(ctx, cmp.Or(s.App, in.App), want)
		if in.Project != "" && cluster.HasCode(err, "updates") {
			in.Out.Warnf("%v", err)
			continue
		} else if err != nil {
			return err
		}
		changed = append(changed, *now)
		if s.FromFile && now.Policy != s.Policy {
			in.Out.Warnf("the Compose file sets the policy of %s, so the next apply restores %s", s.App, s.Policy)
		}
	}
	if len(changed) == 0 {
		return cluster.Conflict("updates", "nothing was changed").Because("the settings suit no app of project %s", in.Project).
			WithHint("list its images: paas updates list -p " + string(in.Project))
	}
	return in.Print(changed, func(o *display.Output) {
		for _, s := range changed {
			if s.Policy.Deploys() {
				o.Done("%s has the update policy %s; its next window opens at %s", s.App, s.Policy, s.NextWindow.Format("2006-01-02 15:04 MST"))
			} else {
				o.Done("%s has the update policy %s", s.App, s.Policy)
			}
		}
		printUpdateNotes(o, changed)
	})
}
