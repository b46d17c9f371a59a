package cli

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

func drainsVerb() *verb {
	return &verb{name: "drains", aliases: []string{"drain"}, group: groupOperate, summary: "send lines of output to other log servers",
		examples: []string{"paas drains", "paas drains add syslog+tls://logs.example.com:6514 -a blog"},
		verbs: []*verb{
			{name: "list", aliases: []string{"ls"}, summary: "list drains, and what became of their lines", needs: needsServer, run: listDrains, examples: []string{"paas drains list"}},
			{name: "add", summary: "send what an app, or the whole cluster, writes from now on", args: "URL", takes: one, needs: needsServer, run: addDrain,
				about: "URL is syslog://HOST:PORT or syslog+tls://HOST:PORT (RFC 5424), https://… (NDJSON), otlp+https://…\n" +
					"(OpenTelemetry) or loki+https://…; http instead of https is not encrypted. What may be secret in a\nURL is never shown again. The key for signatures of an https drain alone goes to stdout, once.",
				flags: append(appFlags(),
					&cli.BoolFlag{Name: "all", Usage: "of all apps and the cluster itself; for operators"},
					&cli.StringSliceFlag{Name: "source", Usage: "only this `SOURCE`: app, router, build, platform or audit; may be repeated"},
					&cli.StringFlag{Name: "name", Usage: "`NAME` of the drain; without it the server chooses one"},
					&cli.StringSliceFlag{Name: "header", Usage: "`HEADER` of each request, as 'Name: value'; may be repeated"},
					&cli.StringFlag{Name: "ca", Usage: "trust only the certificate authorities in this `FILE`"},
				), examples: []string{"paas drains add https://logs.example.com/lines -a blog", "paas drains add loki+https://loki.example.com --all --header X-Scope-OrgID:team"}},
			{name: "test", summary: "send one line, and show what the target answers", args: "NAME", takes: one, needs: needsServer, run: testDrain, examples: []string{"paas drains test blog-syslog"}},
			{name: "remove", aliases: []string{"rm"}, summary: "send no more lines", args: "NAME", takes: one, needs: needsServer, run: removeDrain, examples: []string{"paas drains remove blog-syslog"}},
		}}
}

func listDrains(ctx context.Context, in *invocation) error {
	list, err := in.client.Drains(ctx)
	if err != nil {
		return err
	}
	return in.print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No drains.\n")
			o.Next("paas drains add syslog+tls://HOST:PORT -a APP")
			return
		}
		var rows [][]string
		for _, d := range list {
			rows = append(rows, []string{string(d.Name), linesOf(&d.Drain), d.Address, strconv.FormatUint(d.Sent, 10), strconv.FormatUint(d.Waiting, 10),
				strconv.FormatUint(d.Lost, 10), drainError(o, &d)})
		}
		o.Table([]string{"NAME", "LINES OF", "TARGET", "SENT", "WAITING", "LOST", "LAST ERROR"}, rows)
	})
}

// linesOf says whose lines a drain gets.
func linesOf(d *cluster.Drain) string {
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
		return d.ErrorAt.Local().Format(time.DateTime) + " " + display.OneLine(d.Error)
	}
	return d.ErrorAt.UTC().Format(time.RFC3339) + " " + display.OneLine(d.Error)
}

func addDrain(ctx context.Context, in *invocation) error {
	body, err := newDrain(in)
	if err != nil {
		return err
	}
	if !in.Bool("all") {
		if err := in.findApp(ctx); err != nil {
			return err
		}
		body.App = in.app
	}
	in.header()
	d, err := in.client.AddDrain(ctx, *body)
	if err != nil {
		return err
	}
	if in.out.JSON {
		return in.out.Object(d)
	}
	made := fmt.Sprintf("drain %s sends lines of %s to %s", d.Name, linesOf(&d.Drain), d.Address)
	if d.Key == "" {
		in.out.Done("%s", made)
		in.out.Next("paas drains test " + string(d.Name))
		return nil
	}
	in.out.Notef("%s %s\n", in.out.ErrStyle.Mark(display.Good), made)
	in.out.Next("paas drains test " + string(d.Name))
	in.out.Notef("Its requests are signed with this key, which is shown only now:\n")
	_, err = io.WriteString(in.out.Out, d.Key+"\n")
	return err
}

// newDrain returns the drain that the flags describe. It checks the drain before anything is sent.
func newDrain(in *invocation) (*api.AddDrain, error) {
	if in.Bool("all") && in.IsSet("app") {
		return nil, cluster.Invalid("all", "no drain is made").Because("--all and --app exclude each other").WithHint("give one of them")
	}
	body := &api.AddDrain{Name: cluster.DrainName(in.String("name")), URL: cluster.Redacted(in.arg(0)), Headers: map[string]cluster.Redacted{}}
	for _, s := range in.StringSlice("source") {
		body.Sources = append(body.Sources, cluster.OutputSource(s))
	}
	if err := cluster.ValidateSources(body.Sources); err != nil {
		return nil, err
	}
	target := cluster.DrainTarget{URL: in.arg(0), Headers: map[string]string{}}
	headers, err := flagValues(in, "header", func(text string) (h [2]string, err error) {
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
		text, err := readCertificateFile(file)
		if err != nil {
			return nil, err
		}
		target.CA, body.CA = string(text), string(text)
	}
	return body, target.Validate()
}

func testDrain(ctx context.Context, in *invocation) error {
	t, err := in.client.TestDrain(ctx, cluster.DrainName(in.arg(0)))
	if err != nil {
		return err
	}
	return in.print(t, func(o *display.Output) {
		o.Done("the target of %s took a line in %v: %s", t.Name, max(t.Took.Round(time.Millisecond), time.Millisecond), display.OneLine(t.Answer))
	})
}

func removeDrain(ctx context.Context, in *invocation) error {
	name := cluster.DrainName(in.arg(0))
	in.header()
	if err := in.client.RemoveDrain(ctx, name); err != nil {
		return err
	}
	return in.print(struct {
		Name cluster.DrainName `json:"name"`
	}{name}, func(o *display.Output) { o.Done("drain %s sends no more lines", name) })
}
