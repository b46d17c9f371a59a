package settings

import (
	"context"
	"fmt"
	"io"
	"strings"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/setting"
)

// Verb returns the command "paas settings".
func Verb() *command.Verb {
	return &command.Verb{Name: "settings", Group: command.GroupOperate,
		Summary:  "show and change cluster settings, such as the domain",
		Examples: []string{"paas settings", "paas settings set acme-email=ops@example.com"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list the cluster settings", Needs: command.NeedsServer,
				Run: list, Examples: []string{"paas settings list"}},
			{Name: "set", Summary: "change cluster settings", Args: "NAME=VALUE...", Takes: command.OneOrMore,
				Needs: command.NeedsServer, Run: set, About: aboutKeys(),
				Examples: []string{"paas settings set acme-email=ops@example.com", "paas settings set domain=apps.example.com",
					"paas settings set trust-proxy=10.0.0.0/8,cloudflare build-time=30m"}},
			{Name: "unset", Summary: "restore the defaults of cluster settings", Args: "NAME...", Takes: command.OneOrMore,
				Needs: command.NeedsServer, Run: unset,
				About:    "The default then applies even if a server still has the setting's flag.",
				Examples: []string{"paas settings unset old-domains"}},
		}}
}

func aboutKeys() string {
	var b strings.Builder
	b.WriteString("Settings apply to all nodes without a restart, and override the flags of servers. Where the value is\n" +
		"a FILE, paas stores the file's content; - reads stdin.\n")
	for _, k := range setting.Keys() {
		if k.File {
			k.Name += "=FILE"
		}
		fmt.Fprintf(&b, "\n  %-25s %s", k.Name, k.Summary)
	}
	return b.String()
}

func list(ctx context.Context, in *command.Invocation) error {
	all, err := in.Client.Settings(ctx)
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		var rows [][]string
		for _, s := range all {
			source := "default"
			if s.Server != "" {
				source = "flag of " + s.Server
			} else if s.Set {
				source = "set"
			}
			rows = append(rows, []string{s.Name, s.Text(), source})
		}
		o.Table([]string{"NAME", "VALUE", "SOURCE"}, rows)
	})
}

func set(ctx context.Context, in *command.Invocation) error {
	values := map[string]cluster.Redacted{}
	for _, arg := range in.Args {
		name, value, _ := strings.Cut(arg, "=")
		key, err := setting.Find(name)
		if err != nil {
			return err
		}
		if _, repeated := values[name]; repeated {
			return cluster.Invalid("cluster_setting", "%s is given twice", name).WithHint("separate the items of a list with commas")
		}
		if key.File && value != "" {
			if value, err = readValue(in, key, value); err != nil {
				return err
			}
		}
		if strings.TrimSpace(value) == "" { // such as an undefined shell variable
			hint := "give one: paas settings set " + name + "=" + key.Example
			if key.Default != "" {
				hint += "\nor restore the default: paas settings unset " + name
			}
			return cluster.Invalid("cluster_setting", "%s has no value", name).WithHint(hint)
		}
		values[name] = cluster.Redacted(value)
	}
	return change(ctx, in, values)
}

// readValue never repeats the file's name, which may be the secret itself.
func readValue(in *command.Invocation, key setting.Key, file string) (string, error) {
	unreadable := cluster.Invalid("cluster_setting", "cannot read the file for %s", key.Name).
		WithHint("name a file with the value, or - for stdin: paas settings set " + key.Name + "=" + key.Example)
	r, err := command.OpenInput(file, in.Stdin)
	if err != nil {
		return "", unreadable
	}
	defer r.Close()
	data, err := io.ReadAll(io.LimitReader(r, 4*setting.MaxFileBytes))
	if err != nil {
		return "", unreadable
	}
	return key.Parse(command.DecodeText(data))
}

func unset(ctx context.Context, in *command.Invocation) error {
	values := map[string]cluster.Redacted{}
	for _, name := range in.Args {
		values[name] = ""
	}
	return change(ctx, in, values)
}

func change(ctx context.Context, in *command.Invocation, values map[string]cluster.Redacted) error {
	all, err := in.Client.ChangeSettings(ctx, api.ChangeSettings{Set: values})
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		now := setting.Values{}
		for _, s := range all {
			now[s.Name] = s.Value
			if _, named := values[s.Name]; named {
				o.Done("%s: %s", s.Name, s.Text())
			}
		}
		if values[setting.Domain] != "" && now[setting.OldDomains] != "" {
			o.Notef("Point the DNS records of %[1]s and *.%[1]s to this cluster.\n", now[setting.Domain])
			o.Notef("The names under %s keep working until you run: paas settings unset old-domains\n", now[setting.OldDomains])
		}
	})
}
