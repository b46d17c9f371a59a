package routing

import (
	"context"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// TrafficVerb returns the command "paas traffic".
func TrafficVerb() *command.Verb {
	var flags []cli.Flag
	for _, rule := range trafficRules(&api.ChangeTraffic{}) {
		flags = append(flags, rule.flag())
	}
	return &command.Verb{Name: "traffic", Group: command.GroupChange, Summary: "set access rules, timeouts, limits and response headers",
		Examples: []string{"paas traffic set --basic-auth staging", "paas traffic set --allow 192.0.2.0/24 --rate 20/s"},
		Verbs: []*command.Verb{
			{Name: "show", Aliases: []string{"list", "ls"}, Summary: "show an app's traffic rules", Needs: command.NeedsApp,
				Run: showTraffic, Examples: []string{"paas traffic show"}},
			{Name: "set", Summary: "set traffic rules", Needs: command.NeedsApp, Changes: true, Run: setTraffic,
				About: "Omitted rules are unchanged. Changes reach the routers within 1s, without a deployment.",
				Flags: flags, Examples: []string{"paas traffic set --basic-auth staging",
					"paas traffic set --allow 192.0.2.0/24,2001:db8::/32", "paas traffic set --rate 20/s --sticky",
					"paas traffic set --timeout 5m --idle-timeout 10m", "paas traffic set --sign-in --except /webhooks"}},
			{Name: "unset", Aliases: []string{"rm"}, Summary: "remove traffic rules", Args: "RULE...",
				Takes: command.OneOrMore, Needs: command.NeedsApp, Changes: true, Run: unsetTraffic,
				About:    "RULE is one of: " + trafficRuleNames() + ".",
				Examples: []string{"paas traffic unset basic-auth", "paas traffic unset allow deny"}},
			clientsVerb(), blockVerb(), unblockVerb(),
		}}
}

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

func trafficFields(t *cluster.TrafficRules) [][2]string {
	yes, cache := map[bool]string{true: "yes"}, ""
	if t.Uncached {
		cache = "off"
	} else if t.Cached {
		cache = "on"
	}
	fields := [][2]string{{"basic-auth", t.User}, {"allow", strings.Join(t.Allow, ", ")}, {"deny", strings.Join(t.Deny, ", ")},
		{"rate", t.Rate.String()}, {"sticky", yes[t.Sticky]}, {"cache", cache},
		{"deny-agent", strings.Join(t.DenyAgents, ", ")}, {"deny-path", strings.Join(t.DenyPaths, ", ")},
		{"sign-in", yes[t.SignIn]}, {"except", strings.Join(t.Except, ", ")}}
	return append(slices.DeleteFunc(fields, func(f [2]string) bool { return f[1] == "" }), t.HTTPSettings()...)
}

// trafficRule is a flag of "paas traffic set", and an argument of "paas traffic unset".
type trafficRule struct {
	name string
	// field points to the field of an api.ChangeTraffic whose zero value removes the rule. Its type decides that of the flag.
	field any
	usage string
}

// trafficRules returns all rules, with the fields of c.
func trafficRules(c *api.ChangeTraffic) []trafficRule {
	return []trafficRule{
		{"basic-auth", &c.User, "`USER[:PASSWORD]`: require basic auth; an omitted password is generated and shown once"},
		{"sign-in", &c.SignIn, "admit only users with a role in the app, who sign in as on the dashboard"},
		{"except", &c.Except, "`PATHS`: all path prefixes that need no sign-in, such as /webhooks"},
		{"allow", &c.Allow, "`ADDRESSES`: IP allowlist, such as 192.0.2.7, 192.0.2.0/24 or 2001:db8::/32"},
		{"deny", &c.Deny, "`ADDRESSES`: IP denylist; overrides --allow"},
		{"deny-agent", &c.DenyAgents, "`TEXT`: deny user agents that contain it, such as ExampleBot; repeatable"},
		{"deny-path", &c.DenyPaths, "`PATHS`: all denied path prefixes, such as /wp-admin"},
		{"log-address", &c.LogAddress, "`full|short|none`: how much of a client's address is logged (default full)"},
		{"rate", &c.Rate, "`RATE`: rate limit per client IP, such as 20/s, 100/m or 1000/h"},
		{"sticky", &c.Sticky, "enable sticky sessions"},
		{"cache", c, "`on|off`: cache all responses that allow shared caching, or none"}, // it has two fields
		{"timeout", &c.Timeout, "`DURATION`: time that a response may take to begin, from 1s to 1h (default 30s)"},
		{"idle-timeout", &c.IdleTimeout, "`DURATION`: longest pause in an upload or a stream, from 1s to 1h (default 55s)"},
		{"max-body", &c.MaxBody, "`SIZE`: limit of a request body, such as 10M"},
		{"max-connections", &c.MaxConnections, "`N`: limit of WebSockets and event streams on each router"},
		{"header", &c.Headers, "`HEADER`: set a response header, as 'Name: value'; 'Name:' removes the rule"},
	}
}

func trafficRuleNames() string {
	var names []string
	for _, rule := range trafficRules(&api.ChangeTraffic{}) {
		names = append(names, rule.name)
	}
	return strings.Join(names, ", ")
}

func (r trafficRule) flag() cli.Flag {
	switch r.field.(type) {
	case **bool:
		return &cli.BoolFlag{Name: r.name, Usage: r.usage}
	case **[]string:
		return &cli.StringSliceFlag{Name: r.name, Usage: r.usage}
	}
	return &cli.StringFlag{Name: r.name, Usage: r.usage}
}

// read copies the rule's flag into its field. The server checks the value.
func (r trafficRule) read(in *command.Invocation) error {
	switch field := r.field.(type) {
	case **bool:
		*field = new(in.Bool(r.name))
	case **string:
		*field = new(in.String(r.name))
		if **field == "" {
			return cluster.Invalid(r.name, "--%s needs a value", r.name).WithFix("to remove the rule", "paas traffic unset %s", r.name)
		}
	case **[]string:
		*field = new(in.StringSlice(r.name))
		if r.name == "deny-agent" || r.name == "header" { // their values may contain commas
			*field = new(in.Context.StringSlice(r.name))
		}
	case *api.ChangeTraffic:
		word := in.String(r.name)
		if word != "on" && word != "off" {
			return cluster.Invalid("cache", "cache %s is not valid", cluster.Quote(word)).Because("expected on or off")
		}
		field.Cache, field.CacheAll = new(word == "on"), new(word == "on")
	}
	return nil
}

// remove makes the rule's field remove the rule.
func (r trafficRule) remove() {
	switch field := r.field.(type) {
	case **bool:
		*field = new(false)
	case **string:
		*field = new("")
	case **[]string:
		*field = &[]string{}
	case *api.ChangeTraffic:
		field.Cache, field.CacheAll = new(true), new(false)
	}
}

func setTraffic(ctx context.Context, in *command.Invocation) error {
	var change api.ChangeTraffic
	for _, rule := range trafficRules(&change) {
		if !in.IsSet(rule.name) {
			continue
		}
		if err := rule.read(in); err != nil {
			return err
		}
	}
	if change == (api.ChangeTraffic{}) {
		return cluster.Invalid("traffic", "nothing was changed").Because("no rule was specified").
			WithHint("see the available rules: paas help traffic set")
	}
	change.SetHeaders, change.Headers = change.Headers, nil // other headers stay
	if change.User != nil {
		user, password, given := strings.Cut(*change.User, ":")
		if user == "" || given && password == "" {
			return cluster.Invalid("basic-auth", "invalid --basic-auth value").Because("expected USER or USER:PASSWORD").
				WithHint("for example: paas traffic set --basic-auth staging\nto turn it off: paas traffic unset basic-auth")
		}
		change.User, change.Password = &user, cluster.Redacted(password)
	}
	return withAgentFix(changeTraffic(ctx, in, change), "paas traffic set --deny-agent ExampleBot")
}

func unsetTraffic(ctx context.Context, in *command.Invocation) error {
	var change api.ChangeTraffic
	rules := trafficRules(&change)
	for _, word := range in.Args {
		i := slices.IndexFunc(rules, func(rule trafficRule) bool { return rule.name == word })
		if i < 0 {
			return cluster.Invalid("rule", "unknown rule %q", word).
				Because("valid rules are %s", trafficRuleNames()).WithHint("show the app's rules: paas traffic")
		}
		rules[i].remove()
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
