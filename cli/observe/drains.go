package observe

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// DrainsVerb returns the command "paas drains".
func DrainsVerb() *command.Verb {
	return &command.Verb{Name: "drains", Aliases: []string{"drain"}, Group: command.GroupOperate,
		Summary:  "send lines of output to other log servers",
		Examples: []string{"paas drains", "paas drains add syslog+tls://logs.example.com:6514 -a blog"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list drains, and what became of their lines",
				Needs: command.NeedsServer, Run: listDrains, Examples: []string{"paas drains list"}},
			{Name: "add", Summary: "send what an app, or the whole cluster, writes from now on", Args: "URL",
				Takes: command.One, Needs: command.NeedsServer, Run: addDrain,
				About: "URL is syslog://HOST:PORT or syslog+tls://HOST:PORT (RFC 5424), https://… (NDJSON), otlp+https://…\n" +
					"(OpenTelemetry) or loki+https://…; http instead of https is not encrypted. What may be secret in a\nURL is never shown again. The key for signatures of an https drain alone goes to stdout, once.",
				Flags: append(command.AppFlags(),
					&cli.BoolFlag{Name: "all", Usage: "of all apps and the cluster itself; for operators"},
					&cli.StringSliceFlag{Name: "source",
						Usage: "only this `SOURCE`: app, router, build, platform or audit; may be repeated"},
					&cli.StringFlag{Name: "name", Usage: "`NAME` of the drain; without it the server chooses one"},
					&cli.StringSliceFlag{Name: "header", Usage: "`HEADER` of each request, as 'Name: value'; may be repeated"},
					&cli.StringFlag{Name: "ca", Usage: "trust only the certificate authorities in this `FILE`"},
				), Examples: []string{"paas drains add https://logs.example.com/lines -a blog",
					"paas drains add loki+https://loki.example.com --all --header X-Scope-OrgID:team"}},
			{Name: "test", Summary: "send one line, and show what the target answers", Args: "NAME", Takes: command.One,
				Needs: command.NeedsServer, Run: testDrain, Examples: []string{"paas drains test blog-syslog"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "send no more lines", Args: "NAME", Takes: command.One,
				Needs: command.NeedsServer, Run: removeDrain, Examples: []string{"paas drains remove blog-syslog"}},
		}}
}

func listDrains(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Drains(ctx)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No drains.\n")
			o.Next("paas drains add syslog+tls://HOST:PORT -a APP")
			return
		}
		var rows [][]string
		for _, d := range list {
			rows = append(rows, []string{string(d.Name), drainScope(&d.Drain), d.Address, strconv.FormatUint(d.Sent, 10),
				strconv.FormatUint(d.Waiting, 10),
				strconv.FormatUint(d.Lost, 10), drainError(o, &d)})
		}
		o.Table([]string{"NAME", "LINES OF", "TARGET", "SENT", "WAITING", "LOST", "LAST ERROR"}, rows)
	})
}

// drainScope describes which logs a drain receives.
func drainScope(d *cluster.Drain) string {
	of := "all"
	if d.App != "" {
		of = string(d.App)
	}
	if len(d.Sources) > 0 {
		of += " (" + display.Join(d.Sources) + ")"
	}
	return of
}

func drainError(o *display.Output, d *api.DrainInfo) string {
	switch {
	case d.Error == "":
		return "none"
	case o.OutTTY:
		return d.ErrorAt.Local().Format(time.DateTime) + " " + api.OneLine(d.Error)
	}
	return d.ErrorAt.UTC().Format(time.RFC3339) + " " + api.OneLine(d.Error)
}

func addDrain(ctx context.Context, in *command.Invocation) error {
	body, err := newDrain(in)
	if err != nil {
		return err
	}
	if !in.Bool("all") {
		if err := in.FindApp(ctx); err != nil {
			return err
		}
		body.App = in.App
	}
	in.Header()
	d, err := in.Client.AddDrain(ctx, *body)
	if err != nil {
		return err
	}
	if in.Out.JSON {
		return in.Out.Object(d)
	}
	made := fmt.Sprintf("drain %s sends lines of %s to %s", d.Name, drainScope(&d.Drain), d.Address)
	if d.Key == "" {
		in.Out.Done("%s", made)
		in.Out.Next("paas drains test " + string(d.Name))
		return nil
	}
	in.Out.Notef("%s %s\n", in.Out.ErrStyle.Mark(display.Good), made)
	in.Out.Next("paas drains test " + string(d.Name))
	in.Out.Notef("Its requests are signed with this key, which is shown only now:\n")
	_, err = io.WriteString(in.Out.Out, d.Key+"\n")
	return err
}

// newDrain returns the drain that the flags describe. It checks the drain before anything is sent.
func newDrain(in *command.Invocation) (*api.AddDrain, error) {
	if in.Bool("all") && in.IsSet("app") {
		return nil, cluster.Invalid("all", "no drain is made").Because("--all and --app exclude each other").
			WithHint("give one of them")
	}
	body := &api.AddDrain{Name: cluster.DrainName(in.String("name")), URL: cluster.Redacted(in.Arg(0)),
		Headers: map[string]cluster.Redacted{}}
	for _, s := range in.StringSlice("source") {
		body.Sources = append(body.Sources, cluster.LogSource(s))
	}
	if err := cluster.ValidateSources(body.Sources); err != nil {
		return nil, err
	}
	target := cluster.DrainTarget{URL: in.Arg(0), Headers: map[string]string{}}
	headers, err := command.FlagValues(in, "header", func(text string) (h [2]string, err error) {
		h[0], h[1], err = cluster.ParseHeader(text)
		return h, err
	})
	if err != nil {
		return nil, err
	}
	for _, h := range headers {
		target.Headers[h[0]], body.Headers[h[0]] = h[1], cluster.Redacted(h[1])
	}
	if file := in.String("ca"); file != "" {
		text, err := command.ReadCertificateFile(file)
		if err != nil {
			return nil, err
		}
		target.CA, body.CA = string(text), string(text)
	}
	return body, target.Validate()
}

func testDrain(ctx context.Context, in *command.Invocation) error {
	t, err := in.Client.TestDrain(ctx, cluster.DrainName(in.Arg(0)))
	if err != nil {
		return err
	}
	return in.Print(t, func(o *display.Output) {
		o.Done("the target of %s took a line in %v: %s", t.Name, max(t.Took.Round(time.Millisecond), time.Millisecond),
			api.OneLine(t.Answer))
	})
}

func removeDrain(ctx context.Context, in *command.Invocation) error {
	name := cluster.DrainName(in.Arg(0))
	in.Header()
	if err := in.Client.RemoveDrain(ctx, name); err != nil {
		return err
	}
	return in.Print(struct {
		Name cluster.DrainName `json:"name"`
	}{name}, func(o *display.Output) { o.Done("drain %s sends no more lines", name) })
}
