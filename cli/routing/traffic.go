package routing

import (
	"cmp"
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// TrafficVerb returns the command "paas traffic".
func TrafficVerb() *command.Verb {
	return &command.Verb{Name: "traffic", Group: command.GroupChange, Summary: "set access rules, timeouts, limits and response headers",
		Examples: []string{"paas traffic set --basic-auth staging", "paas traffic set --allow 192.0.2.0/24 --rate 20/s"},
		Verbs: []*command.Verb{
			{Name: "show", Aliases: []string{"list", "ls"}, Summary: "show an app's traffic rules", Needs: command.NeedsApp,
				Run: showTraffic, Examples: []string{"paas traffic show"}},
			{Name: "set", Summary: "set traffic rules", Needs: command.NeedsApp, Changes: true, Run: setTraffic,
				About: "Omitted rules are unchanged. Changes reach the routers within 1s, without a deployment.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "basic-auth",
						Usage: "`USER[:PASSWORD]`: require basic auth; an omitted password is generated and shown once"},
					&cli.BoolFlag{Name: "sign-in", Usage: "admit only users with a role in the app, who sign in as on the dashboard"},
					&cli.StringSliceFlag{Name: "except", Usage: "`PATHS`: all path prefixes that need no sign-in, such as /webhooks"},
					&cli.StringSliceFlag{Name: "allow",
						Usage: "`ADDRESSES`: IP allowlist, such as 192.0.2.7, 192.0.2.0/24 or 2001:db8::/32"},
					&cli.StringSliceFlag{Name: "deny", Usage: "`ADDRESSES`: IP denylist; overrides --allow"},
					&cli.StringSliceFlag{Name: "deny-agent", Usage: "`TEXT`: deny user agents that contain it, such as ExampleBot; repeatable"},
					&cli.StringSliceFlag{Name: "deny-path", Usage: "`PATHS`: all denied path prefixes, such as /wp-admin"},
					&cli.StringFlag{Name: "log-address", Usage: "`full|short|none`: how much of a client's address is logged (default full)"},
					&cli.StringFlag{Name: "rate", Usage: "`RATE`: rate limit per client IP, such as 20/s, 100/m or 1000/h"},
					&cli.BoolFlag{Name: "sticky", Usage: "enable sticky sessions"},
					&cli.StringFlag{Name: "cache",
						Usage: "`on|off`: cache all responses that allow shared caching, or none"},
					&cli.StringFlag{Name: "timeout", Usage: "`DURATION`: time that a response may take to begin, from 1s to 1h (default 30s)"},
					&cli.StringFlag{Name: "idle-timeout", Usage: "`DURATION`: longest pause in an upload or a stream, from 1s to 1h (default 55s)"},
					&cli.StringFlag{Name: "max-body", Usage: "`SIZE`: limit of a request body, such as 10M"},
					&cli.StringFlag{Name: "max-connections", Usage: "`N`: limit of WebSockets and event streams on each router"},
					&cli.StringSliceFlag{Name: "header", Usage: "`HEADER`: set a response header, as 'Name: value'; 'Name:' removes the rule"},
				}, Examples: []string{"paas traffic set --basic-auth staging",
					"paas traffic set --allow 192.0.2.0/24,2001:db8::/32", "paas traffic set --rate 20/s --sticky",
					"paas traffic set --timeout 5m --idle-timeout 10m", "paas traffic set --sign-in --except /webhooks"}},
			{Name: "unset", Aliases: []string{"rm"}, Summary: "remove traffic rules", Args: "RULE...",
				Takes: command.OneOrMore, Needs: command.NeedsApp, Changes: true, Run: unsetTraffic,
				About:    "RULE is one of: " + strings.Join(trafficRules, ", ") + ".",
				Examples: []string{"paas traffic unset basic-auth", "paas traffic unset allow deny"}},
			clientsVerb(), blockVerb(), unblockVerb(),
		}}
}

// trafficRules names the rules as their flags do.
var trafficRules = []string{"basic-auth", "allow", "deny", "rate", "sticky", "cache",
	"timeout", "idle-timeout", "max-body", "max-connections", "header", "sign-in", "except", "deny-agent", "deny-path", "log-address"}

func showTraffic(ctx context.Context, in *command.Invocation) error {
	info, err := in.Client.Traffic(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(info, func(o *display.Output) {
		if info.Empty() {
			o.Printf("%s has no traffic rules.\n", in.App)
			o.Notef("to require a password: paas traffic set --basic-auth staging\n")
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
		{"deny", strings.Join(t.Deny, ", ")}, {"rate", t.Rate.String()}, {"sticky", sticky}, {"cache", kept},
		{"deny-agent", strings.Join(t.DenyAgents, ", ")}, {"deny-path", strings.Join(t.DenyPaths, ", ")}} {
		if f[1] != "" {
			fields = append(fields, f)
		}
	}
	if t.SignIn {
		fields = append(fields, [2]string{"sign-in", "yes"})
	}
	if len(t.Except) > 0 {
		fields = append(fields, [2]string{"except", strings.Join(t.Except, ", ")})
	}
	return append(fields, t.HTTPSettings()...)
}

func setTraffic(ctx context.Context, in *command.Invocation) error {
	var change api.ChangeTraffic
	if in.IsSet("basic-auth") {
		user, password, given := strings.Cut(in.String("basic-auth"), ":")
		if user == "" || given && password == "" {
			return cluster.Invalid("basic-auth", "invalid --basic-auth value").Because("expected USER or USER:PASSWORD").
				WithHint("for example: paas traffic set --basic-auth staging\nto turn it off: paas traffic unset basic-auth")
		}
		change.User, change.Password = &user, cluster.Redacted(password)
	}
	for name, to := range map[string]**[]string{"allow": &change.Allow, "deny": &change.Deny} {
		if in.IsSet(name) {
			list, err := cluster.ParsePrefixes(name, in.StringSlice(name))
			if err != nil {
				return withAgentFix(err, "paas traffic set --deny-agent ExampleBot")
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
			return cluster.Invalid("cache", "invalid --cache value").Because("expected on or off")
		}
		on := word == "on"
		change.Cache, change.CacheAll = &on, &on
	}
	if err := cmp.Or(readDenyFlags(in, &change), readHTTPFlags(in, &change), readSignInFlags(in, &change)); err != nil {
		return err
	}
	if change == (api.ChangeTraffic{}) {
		return cluster.Invalid("traffic", "nothing was changed").Because("no rule was specified").
			WithHint("see the available rules: paas help traffic set")
	}
	return changeTraffic(ctx, in, change)
}

// readHTTPFlags reads and checks the timeouts, limits and headers.
func readHTTPFlags(in *command.Invocation, change *api.ChangeTraffic) error {
	for name, field := range change.Limits() {
		if !in.IsSet(name) {
			continue
		}
		if *field = new(in.String(name)); **field == "" {
			return cluster.Invalid(name, "--%s needs a value", name).WithHint("to restore the default: paas traffic unset " + name)
		}
	}
	if err := change.ApplyTo(&cluster.TrafficRules{}); err != nil || !in.IsSet("header") {
		return err
	}
	change.SetHeaders = new(in.Context.StringSlice("header")) // a value may contain commas
	for _, line := range *change.SetHeaders {
		if _, value, found := strings.Cut(line, ":"); found && strings.TrimSpace(value) == "" {
			continue // the server knows which headers can be removed
		}
		if _, err := cluster.ParseHeaders([]string{line}); err != nil {
			return err
		}
	}
	return nil
}

func readSignInFlags(in *command.Invocation, change *api.ChangeTraffic) error {
	if in.IsSet("sign-in") {
		change.SignIn = new(in.Bool("sign-in"))
	}
	if !in.IsSet("except") {
		return nil
	}
	paths, err := cluster.ParseExceptions(in.StringSlice("except"))
	if err == nil && len(paths) == 0 {
		return cluster.Invalid("except", "--except needs a path").WithHint("to remove all exceptions: paas traffic unset except")
	}
	change.Except = &paths
	return err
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
		case "deny-agent":
			change.DenyAgents = &[]string{}
		case "deny-path":
			change.DenyPaths = &[]string{}
		case "rate":
			change.Rate = new(string)
		case "sticky":
			change.Sticky = new(bool)
		case "cache":
			change.Cache, change.CacheAll = new(true), new(false)
		case "timeout", "idle-timeout", "max-body", "max-connections", "log-address":
			*change.Limits()[word] = new(string)
		case "sign-in":
			change.SignIn = new(false)
		case "except":
			change.Except = &[]string{}
		case "header":
			change.Headers = &[]string{}
		default:
			return cluster.Invalid("rule", "unknown rule %q", word).
				Because("valid rules are %s", strings.Join(trafficRules, ", ")).WithHint("show the app's rules: paas traffic")
		}
	}
	return changeTraffic(ctx, in, change)
}

func changeTraffic(ctx context.Context, in *command.Invocation, change api.ChangeTraffic) error {
	now, err := in.Client.ChangeTraffic(ctx, in.App, change)
	if cluster.HasCode(err, "cache_all") {
		change.CacheAll = nil // that is the default of servers without that field
		now, err = in.Client.ChangeTraffic(ctx, in.App, change)
	}
	if err != nil {
		return err
	}
	return in.Print(now, func(o *display.Output) {
		o.Done("traffic rules of %s: %s", in.App, now.Describe())
		if now.Password != "" {
			o.Printf("  The password will not be shown again: %s\n", now.Password.Reveal())
		}
		for _, note := range now.Notes {
			o.Warnf("%s", note)
		}
	})
}
