package cli

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/cli/display"
	"paas/cluster"
)

func helpVerb() *verb {
	return &verb{name: "help", group: groupSelf, summary: "help for a command, a topic or the code of an error", args: "[COMMAND... | TOPIC | [code] CODE]", takes: zeroOrMore,
		about: "Topics: codes, exit-codes, environment, apps-of-folders, paas.toml, procfile, app.json,\n" +
			"volumes, databases, cron, cluster, limits.", examples: []string{"paas help scale", "paas help exit-codes", "paas help H-timeout"},
		flags: []cli.Flag{&cli.StringFlag{Name: "man", Usage: "write manual pages of all commands, topics and codes into `DIR` instead"}},
		run:   showHelp}
}

func showHelp(_ context.Context, in *invocation) error {
	if in.IsSet("man") {
		return writeManual(in, in.String("man"))
	}
	word := strings.ToLower(in.arg(0))
	if word == "code" && len(in.args) == 2 {
		return showCode(in, in.arg(1))
	}
	if topic, ok := topics[word]; ok && len(in.args) == 1 {
		in.out.Page(topic)
		return nil
	}
	if word == "codes" && len(in.args) == 1 {
		in.out.Page(codeList())
		return nil
	}
	words, _ := withoutColon(in.root, in.args)
	v, _, left, _ := resolve(in.root, words)
	if len(left) == 0 {
		return in.program.help(parsedLine{verb: v})
	}
	if page := codePage(in.arg(0)); page != "" && len(in.args) == 1 {
		in.out.Page(page)
		return nil
	}
	return noHelp(in.program, v, left[0])
}

// showCode is for codes that are also the names of commands or topics.
func showCode(in *invocation, code string) error {
	page := codePage(code)
	if page == "" {
		e := cluster.Invalid("topic", "no error has the code %q", display.OneLine(code)).WithHint("list them: paas help codes")
		if near := cluster.Nearest(code, codeNames()); len(near) > 0 {
			e = e.Because("nearest: %s", near[0])
		}
		return e
	}
	in.out.Page(page)
	return nil
}

// noHelp says which topic or command may have been meant.
func noHelp(p *program, v *verb, word string) error {
	e := cluster.Invalid("topic", "no help for %q", word)
	if topic := topicNames[strings.ToLower(word)]; topic != "" && v == p.root {
		return e.WithHint("see: paas help " + topic)
	}
	names := slices.Sorted(maps.Keys(topics))
	for _, s := range v.verbs {
		names = append(names, s.name)
	}
	if v == p.root {
		names = append(names, codeNames()...)
	}
	if near := nearest(word, names); near != "" {
		return e.WithHint("did you mean: paas help " + near)
	}
	return e.WithHint("see: paas help")
}
