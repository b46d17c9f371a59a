package routing

import (
	"context"
	"errors"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// TrafficVerb returns the command "paas traffic".
func TrafficVerb() *command.Verb {
	return &command.Verb{Name: "traffic", Group: command.GroupChange, Summary: "say which requests reach an app",
		Examples: []string{"paas traffic set --basic-auth staging", "paas traffic set --allow 192.0.2.0/24 --rate 20/s"},
		Verbs: []*command.Verb{
			{Name: "show", Aliases: []string{"list", "ls"}, Summary: "list an app's rules", Needs: command.NeedsApp,
				Run: showTraffic, Examples: []string{"paas traffic show"}},
			{Name: "set", Summary: "change rules", Needs: command.NeedsApp, Changes: true, Run: setTraffic,
				About: "What is not named stays as it is. Routers know the rules within a second; nothing is deployed.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "basic-auth",
						Usage: "let only those in who know `USER[:PASSWORD]`; without a password one is made and shown once"},
					&cli.StringSliceFlag{Name: "allow",
						Usage: "answer these `ADDRESSES` only: 192.0.2.7, 192.0.2.0/24, 2001:db8::/32"},
					&cli.StringSliceFlag{Name: "deny", Usage: "refuse these `ADDRESSES`, also if --allow has them"},
					&cli.StringFlag{Name: "rate", Usage: "let each client address send `N/TIME` requests: 20/s, 100/m or 1000/h"},
					&cli.BoolFlag{Name: "sticky", Usage: "keep a browser at the replica that answered it"},
					&cli.StringFlag{Name: "cache",
						Usage: "`on` caches all responses that are marked for shared caches, off none"},
				}, Examples: []string{"paas traffic set --basic-auth staging",
					"paas traffic set --allow 192.0.2.0/24,2001:db8::/32", "paas traffic set --rate 20/s --sticky"}},
			{Name: "unset", Aliases: []string{"rm"}, Summary: "take rules away", Args: "RULE...",
				Takes: command.OneOrMore, Needs: command.NeedsApp, Changes: true, Run: unsetTraffic,
				About:    "RULE is one of: " + strings.Join(trafficRules, ", ") + ".",
				Examples: []string{"paas traffic unset basic-auth", "paas traffic unset allow deny"}},
		}}
}

// trafficRules names the rules as their flags do.
var trafficRules = []string{"basic-auth", "allow", "deny", "rate", "sticky", "cache"}

func showTraffic(ctx context.Context, in *command.Invocation) error {
	info, err := in.Client.Traffic(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(info, func(o *display.Output) {
		if info.Empty() {
			o.Printf("All requests reach %s.\n", in.App)
			o.Notef("ask for a password: paas traffic set --basic-auth staging\n")
			return
		}
		o.Fields(trafficFields(&info.TrafficRules))
	})
}

func trafficFields(t *cluster.TrafficRules) (fields [][2]string) {
	sticky, kept := "", ""
	if t.Sticky {
		sticky = "yes"
	}
	if t.Uncached {
		kept = "off"
	} else if t.Cached {
		kept = "on"
	}
	for _, f := range [][2]string{{"basic-auth", t.User}, {"allow", strings.Join(t.Allow, ", ")},
		{"deny", strings.Join(t.Deny, ", ")}, {"rate", t.Rate.String()}, {"sticky", sticky}, {"cache", kept}} {
		if f[1] != "" {
			fields = append(fields, f)
		}
	}
	return fields
}

func setTraffic(ctx context.Context, in *command.Invocation) error {
	var change api.ChangeTraffic
	if in.IsSet("basic-auth") {
		user, password, given := strings.Cut(in.String("basic-auth"), ":")
		if user == "" || given && password == "" {
			return cluster.Invalid("basic-auth", "the password was not set").Because("--basic-auth is USER or USER:PASSWORD").
				WithHint("for example: paas traffic set --basic-auth staging; to let all in: paas traffic unset basic-auth")
		}
		change.User, change.Password = &user, cluster.Redacted(password)
	}
	for name, to := range map[string]**[]string{"allow": &change.Allow, "deny": &change.Deny} {
		if in.IsSet(name) {
			list, err := cluster.ParsePrefixes(name, in.StringSlice(name))
			if err != nil {
				return err
			}
			*to = &list
		}
	}
	if in.IsSet("rate") {
		rate, err := cluster.ParseRate(in.String("rate"))
		if err != nil {
			return err
		}
		text := rate.String()
		change.Rate = &text
	}
	if in.IsSet("sticky") {
		sticky := in.Bool("sticky")
		change.Sticky = &sticky
	}
	if in.IsSet("cache") {
		word := in.String("cache")
		if word != "on" && word != "off" {
			return cluster.Invalid("cache", "the cache was not changed").Because("--cache is on or off")
		}
		on := word == "on"
		change.Cache, change.CacheAll = &on, &on
	}
	if change == (api.ChangeTraffic{}) {
		return cluster.Invalid("traffic", "nothing was changed").Because("no rule was named").
			WithHint("see them: paas help traffic set")
	}
	return changeTraffic(ctx, in, change)
}

func unsetTraffic(ctx context.Context, in *command.Invocation) error {
	var change api.ChangeTraffic
	for _, word := range in.Args {
		switch word {
		case "basic-auth":
			change.User = new(string)
		case "allow":
			change.Allow = &[]string{}
		case "deny":
			change.Deny = &[]string{}
		case "rate":
			change.Rate = new(string)
		case "sticky":
			change.Sticky = new(bool)
		case "cache":
			change.Cache, change.CacheAll = new(true), new(false)
		default:
			return cluster.Invalid("rule", "there is no rule %q", word).
				Because("rules are %s", strings.Join(trafficRules, ", ")).WithHint("see what the app has: paas traffic")
		}
	}
	return changeTraffic(ctx, in, change)
}

func changeTraffic(ctx context.Context, in *command.Invocation, change api.ChangeTraffic) error {
	now, err := in.Client.ChangeTraffic(ctx, in.App, change)
	if e, ok := errors.AsType[*cluster.Error](err); ok && strings.Contains(e.Reason, "cache_all is not known") {
		change.CacheAll = nil // that is the default of servers without that field
		now, err = in.Client.ChangeTraffic(ctx, in.App, change)
	}
	if err != nil {
		return err
	}
	return in.Print(now, func(o *display.Output) {
		o.Done("%s: %s", in.App, now.TrafficRules)
		if now.Password != "" {
			o.Printf("  The password is shown this once: %s\n", now.Password.Reveal())
		}
		for _, note := range now.Notes {
			o.Warnf("%s", note)
		}
	})
}
