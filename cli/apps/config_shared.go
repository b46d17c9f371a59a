package apps

import (
	"context"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

func configKeys(ctx context.Context, in *command.Invocation) (*api.ConfigList, error) {
	if in.Project == "" {
		return in.Client.Config(ctx, in.App)
	}
	keys, err := in.Client.ProjectConfig(ctx, in.Project)
	return &api.ConfigList{Keys: keys}, err
}

func configValues(ctx context.Context, in *command.Invocation) (map[string]string, error) {
	if in.Project == "" {
		return in.Client.ConfigValues(ctx, in.App)
	}
	return in.Client.ProjectConfigValues(ctx, in.Project)
}

func configValue(ctx context.Context, in *command.Invocation, key string) (*api.ConfigValue, error) {
	if in.Project == "" {
		return in.Client.ConfigValue(ctx, in.App, key)
	}
	values, err := configValues(ctx, in)
	if _, set := values[key]; err == nil && !set {
		err = cluster.NotFound("config_key", "project %s has no shared variable %s", in.Project, cluster.Quote(key)).
			WithNearest(key, slices.Sorted(maps.Keys(values))).WithHint("list them with: paas config -p " + string(in.Project))
	}
	return &api.ConfigValue{Key: key, Value: values[key]}, err
}

// printKeys prints a table of variables. It has the column ORIGIN only if a variable is shared or refers to another.
func printKeys(o *display.Output, keys []api.ConfigKey) {
	head, rows := []string{"KEY", "VALUE", "SINCE", "ORIGIN"}, [][]string{}
	if !slices.ContainsFunc(keys, func(k api.ConfigKey) bool { return k.Project != "" || k.Refers != nil }) {
		head = head[:3]
	}
	for _, k := range keys {
		origin := "app"
		if k.Project != "" {
			origin = "project " + string(k.Project)
		}
		if k.Refers != nil {
			origin += ", from " + strings.Join(k.Refers, ", ")
		}
		rows = append(rows, []string{k.Key, cluster.Redacted("").String(), display.VersionText(k.Since), origin}[:len(head)])
	}
	o.Table(head, rows)
	for _, k := range keys {
		if k.Links != nil && o.OutTTY {
			o.Notef("%s follows %s.\n", k.Key, strings.Join(k.Links, ", "))
		}
	}
}

// splitTemplates turns each KEY:=VALUE into KEY=VALUE, and returns those keys.
func splitTemplates(args []string) (words, templates []string) {
	for _, word := range args {
		key, value, _ := strings.Cut(word, "=")
		if key, template := strings.CutSuffix(key, ":"); template && strings.Contains(word, "=") {
			word, templates = key+"="+value, append(templates, key)
		}
		words = append(words, word)
	}
	return words, templates
}

func changeSharedConfig(ctx context.Context, in *command.Invocation, change api.ChangeConfig) error {
	if in.Bool("dry-run") {
		return cluster.Invalid("flag", "--dry-run needs an app").Because("each app of a project gets a release of its own").
			WithHint("see what one would do: paas config set KEY=VALUE -a APP --dry-run")
	}
	if err := in.Client.ChangeProjectConfig(ctx, in.Project, change); err != nil {
		return err
	}
	status := "paas projects info " + string(in.Project)
	if in.Bool("detach") {
		return in.Print(struct {
			Project cluster.ProjectName `json:"project"`
		}{in.Project}, func(o *display.Output) {
			o.Done("the apps of %s get the change one after another", in.Project)
			o.Next(status)
		})
	}
	var last api.Progress
	leave := func() command.DetachNotice {
		return command.DetachNotice{Message: "the apps continue to get the change", Hint: "check their progress: " + status}
	}
	err := in.Follow(ctx, leave, func(ctx context.Context, report func(api.Progress)) error {
		_, err := in.Client.WatchProjectConfig(ctx, in.Project, func(p api.Progress) { last = p; report(p) })
		return err
	})
	if err != nil || in.JSONStream() {
		return err
	}
	return in.Print(last, func(o *display.Output) { o.Done("%s", last.Text) })
}
