package observe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/metric"
)

// queryWidth limits the characters of a query that a terminal shows.
const queryWidth = 72

// AlertsVerb returns the command "paas alerts".
func AlertsVerb() *command.Verb {
	return &command.Verb{Name: "alerts", Aliases: []string{"alert"}, Group: command.GroupOperate,
		Summary: "manage alerts, rules and notification channels",
		Examples: []string{"paas alerts", "paas alerts targets add ops --webhook https://alerts.example.com/hook",
			"paas alerts test"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list firing alerts and rules",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "all", Usage: "also list the unchanged built-in rules, as piped output always does"}},
				Needs: command.NeedsServer, Run: listAlerts, Examples: []string{"paas alerts list"}},
			{Name: "add", Summary: "add or replace an alert rule", Args: "NAME", Takes: command.One,
				Needs: command.NeedsServer, Run: addAlert,
				About: "Each series in the query result is one alert. In the summary, {{label}} expands to a label of the\n" +
					"series and {{value}} to its value. An existing rule with the same name is replaced, even a built-in one\n" +
					"other than not-measured.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "query", Usage: "`PROMQL`: query that returns a result when the alert should fire"},
					&cli.StringFlag{Name: "summary", Usage: "`TEXT`: one-line description of the alert", DefaultText: "the rule name"},
					&cli.DurationFlag{Name: "for",
						Usage: "`DURATION`: how long the condition must hold before the alert fires, such as 5m"},
					&cli.StringFlag{Name: "severity", Usage: "`LEVEL`: critical, warning or info",
						Value: string(cluster.SeverityWarning)},
					&cli.BoolFlag{Name: "check", Usage: "show current matches without saving the rule"},
				}, Examples: []string{"paas alerts add busy --query 'paas_app_release > 99' --for 5m --summary '{{app}} is busy'"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "remove a custom alert rule", Args: "NAME",
				Takes: command.One, Needs: command.NeedsServer, Run: removeAlert, Examples: []string{"paas alerts remove busy"}},
			{Name: "off", Summary: "disable an alert rule", Args: "NAME", Takes: command.One, Needs: command.NeedsServer,
				Run: switchAlert(true), Examples: []string{"paas alerts off backup-age"}},
			{Name: "on", Summary: "enable an alert rule", Args: "NAME", Takes: command.One, Needs: command.NeedsServer,
				Run: switchAlert(false), Examples: []string{"paas alerts on backup-age"}},
			{Name: "silence", Summary: "silence notifications for a rule temporarily",
				Args: "NAME [LABEL=VALUE…]", Takes: command.OneOrMore, Needs: command.NeedsServer, Run: silenceAlerts,
				About: "If you give labels, only matching alerts are silenced. --for 0 removes a silence.",
				Flags: []cli.Flag{&cli.StringFlag{Name: "for", Usage: "`DURATION`: length of the silence, at most 90d",
					Value: "2h"}, &cli.StringFlag{Name: "reason", Usage: "`TEXT`: one-line reason for the silence"}},
				Examples: []string{"paas alerts silence node-down --for 2h",
					"paas alerts silence node-down node=h4 --for 1d --reason 'disk replacement'"}},
			alertTargetsVerb(),
			{Name: "test", Summary: "send a test notification and show the result", Args: "[CHANNEL]",
				Takes: command.UpToOne, Needs: command.NeedsServer, Run: testAlerts,
				Examples: []string{"paas alerts test", "paas alerts test ops"}},
		}}
}

func listAlerts(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Alerts(ctx)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list.Alerts) == 0 {
			o.Notef("No alerts are firing.\n")
		} else {
			var rows [][]string
			for _, a := range list.Alerts {
				rows = append(rows,
					[]string{o.State(SeverityGlyph(a.Severity), string(a.Severity)), string(a.Rule),
						format.Age(time.Since(a.Since)), format.OneLine(a.Summary)})
			}
			o.Table([]string{"FIRING", "RULE", "FOR", "SUMMARY"}, rows)
		}
		o.Notef("\n")
		var rows [][]string
		for _, r := range list.Rules {
			silenced := slices.ContainsFunc(list.Silences, func(s cluster.Silence) bool { return s.Rule == r.Name })
			if r.Own || r.Off || silenced || in.Bool("all") || !o.OutTTY {
				rows = append(rows, []string{string(r.Name), ruleState(o, &r, list.Silences), string(r.Severity),
					durationText(r.For), queryText(o, r.Query)})
			}
		}
		if len(rows) > 0 {
			o.Table([]string{"RULE", "STATE", "SEVERITY", "AFTER", "QUERY"}, rows)
		}
		if n := len(list.Rules) - len(rows); n > 0 {
			o.Notef("%s on. To list them: paas alerts --all\n", format.Count(n, "built-in rule"))
		}
		for _, r := range list.Rules {
			if r.Problem != "" {
				o.Warnf("rule %s cannot fire: %s", r.Name, format.OneLine(r.Problem))
			}
		}
	})
}

// SeverityGlyph returns the symbol of an alert or a problem.
func SeverityGlyph(s cluster.Severity) display.Glyph {
	if s == cluster.SeverityCritical {
		return display.Bad
	}
	return display.Warn
}

func ruleState(o *display.Output, r *api.AlertRuleInfo, silences []cluster.Silence) string {
	if r.Off {
		return o.State(display.Idle, "off")
	}
	for _, s := range silences {
		if s.Rule == r.Name {
			text := strings.TrimSpace("silent "+cluster.LabelText(s.Labels)) + " until " + s.Until.Local().Format("2 Jan 15:04")
			if s.Reason != "" {
				text += ": " + s.Reason
			}
			return o.State(display.Idle, format.OneLine(text))
		}
	}
	return o.State(display.Good, "on")
}

// queryText returns the query, truncated on a terminal.
func queryText(o *display.Output, query string) string {
	text := []rune(format.OneLine(query))
	if o.OutTTY && len(text) > queryWidth {
		return string(text[:queryWidth-1]) + "…"
	}
	return string(text)
}

func durationText(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return format.Age(d)
}

func addAlert(ctx context.Context, in *command.Invocation) error {
	name, rule := cluster.AlertName(in.Arg(0)), api.SetAlertRule{Query: in.String("query"), For: in.Duration("for"),
		Severity: cluster.Severity(in.String("severity")), Summary: cmp.Or(in.String("summary"), in.Arg(0))}
	found, err := in.Client.CheckAlertRule(ctx, name, rule)
	if in.Bool("check") {
		if err != nil {
			return err
		}
		return in.Print(found, func(o *display.Output) { printAlertMatches(o, found) })
	}
	r, err := in.Client.SetAlertRule(ctx, name, rule)
	if err != nil {
		return err
	}
	return in.Print(r, func(o *display.Output) {
		o.Done("%s fires when this query returns a result: %s", r.Name, format.OneLine(r.Query))
		if found != nil { // nil from servers that cannot check rules
			warnUnknownMetrics(o, found.UnknownMetrics)
		}
	})
}

// printAlertMatches lists the series that a rule matches now.
func printAlertMatches(o *display.Output, c *api.AlertCheck) {
	switch {
	case c.Problem != "":
		o.Warnf("cannot evaluate the rule: %s", format.OneLine(c.Problem))
	case c.Total == 0:
		o.Notef("No current matches.\n")
	default:
		var rows [][]string
		for _, a := range c.Found {
			rows = append(rows, []string{format.OneLine(a.Summary), format.OneLine(cluster.LabelText(a.Labels))})
		}
		o.Table([]string{"WOULD FIRE", "LABELS"}, rows)
		if more := c.Total - len(c.Found); more > 0 {
			o.Notef("and %d more\n", more)
		}
	}
	warnUnknownMetrics(o, c.UnknownMetrics)
}

// warnUnknownMetrics warns of metrics without data, which may be new or misspelt.
func warnUnknownMetrics(o *display.Output, all []metric.UnknownMetric) {
	for _, m := range all {
		text := fmt.Sprintf("no data yet for metric %s", format.OneLine(m.Name))
		if len(m.Near) > 0 {
			text += "; similar metrics: " + strings.Join(m.Near, ", ")
		}
		o.Warnf("%s", text)
	}
}

func removeAlert(ctx context.Context, in *command.Invocation) error {
	name := cluster.AlertName(in.Arg(0))
	if err := in.Client.RemoveAlertRule(ctx, name); err != nil {
		return err
	}
	return in.Print(struct{}{}, func(o *display.Output) { o.Done("rule %s removed", name) })
}

func switchAlert(off bool) func(context.Context, *command.Invocation) error {
	return func(ctx context.Context, in *command.Invocation) error {
		r, err := in.Client.SwitchAlertRule(ctx, cluster.AlertName(in.Arg(0)), api.SwitchAlertRule{Off: off})
		if err != nil {
			return err
		}
		return in.Print(r, func(o *display.Output) {
			word := "on"
			if r.Off {
				word = "off"
			}
			o.Done("%s is %s", r.Name, word)
		})
	}
}

func silenceAlerts(ctx context.Context, in *command.Invocation) error {
	lasts, err := parseSilence(in.String("for"))
	if err != nil {
		return err
	}
	body := api.SilenceAlerts{For: lasts, Labels: map[string]string{}, Reason: in.String("reason")}
	for _, word := range in.Args[1:] {
		name, value, ok := strings.Cut(word, "=")
		if !ok || name == "" {
			return cluster.Invalid("label", "invalid label %q: expected LABEL=VALUE", format.OneLine(word)).
				WithHint("for example: paas alerts silence node-down node=h4 --for 2h")
		}
		body.Labels[name] = value
	}
	s, err := in.Client.SilenceAlerts(ctx, cluster.AlertName(in.Arg(0)), body)
	if err != nil {
		return err
	}
	return in.Print(s, func(o *display.Output) {
		if lasts == 0 {
			o.Done("%s is no longer silenced", s.Rule)
			return
		}
		o.Done("new alerts of %s are silenced until %s",
			strings.TrimSpace(string(s.Rule)+" "+format.OneLine(cluster.LabelText(s.Labels))),
			format.LocalTime(s.Until))
	})
}

// parseSilence parses a duration such as 2h or 7d; 0 ends a silence.
func parseSilence(text string) (time.Duration, error) {
	if text == "0" {
		return 0, nil
	}
	d, err := command.ParseDays(text)
	if err != nil {
		return 0, cluster.Invalid("for", "--for %s is not a valid duration", format.OneLine(text)).
			WithHint("use a value such as 30m, 2h or 7d; 0 removes a silence")
	}
	return d, nil
}

// AlertsOf returns the firing alerts of an app, of what it links to, and of the cluster. The server omits those that the
// caller may not see.
func AlertsOf(ctx context.Context, c *api.Client, app *api.AppInfo) ([]cluster.Alert, error) {
	s, err := c.Status(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(s.Alerts, func(a cluster.Alert) bool {
		of := cluster.AppName(a.Labels["app"])
		return of != "" && of != app.Name && !slices.ContainsFunc(app.Links, func(l cluster.Link) bool { return l.To == of })
	}), nil
}

// AlertFields returns the firing alerts as fields of a status.
func AlertFields(o *display.Output, alerts []cluster.Alert) (fields [][2]string) {
	for i, a := range alerts {
		if i == 5 {
			return append(fields, [2]string{"", fmt.Sprintf("and %d more: paas alerts", len(alerts)-i)})
		}
		fields = append(fields, [2]string{"Alert",
			o.State(SeverityGlyph(a.Severity), format.OneLine(a.Summary)+", for "+format.Age(time.Since(a.Since)))})
	}
	return fields
}
