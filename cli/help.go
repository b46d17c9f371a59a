package cli

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
)

func helpVerb() *command.Verb {
	return &command.Verb{Name: "help", Group: command.GroupSelf,
		Summary: "help for a command, a topic or the code of an error", Args: "[COMMAND... | TOPIC | [code] CODE]",
		Takes: command.ZeroOrMore,
		About: "Topics: codes, exit-codes, environment, apps-of-folders, paas.toml, procfile, app.json,\n" +
			"volumes, databases, cron, cluster, limits.",
		Examples: []string{"paas help scale", "paas help exit-codes", "paas help H-timeout"},
		Flags: []cli.Flag{&cli.StringFlag{Name: "man",
			Usage: "write manual pages of all commands, topics and codes into `DIR` instead"}},
		Run: showHelp}
}

func showHelp(_ context.Context, in *command.Invocation) error {
	if in.IsSet("man") {
		return writeManual(in, in.String("man"))
	}
	word := strings.ToLower(in.Arg(0))
	if word == "code" && len(in.Args) == 2 {
		return showCode(in, in.Arg(1))
	}
	if topic, ok := topics[word]; ok && len(in.Args) == 1 {
		in.Out.Page(topic)
		return nil
	}
	if word == "codes" && len(in.Args) == 1 {
		in.Out.Page(codeList())
		return nil
	}
	words, _ := command.WithoutColon(in.Root, in.Args)
	v, _, left, _ := command.Resolve(in.Root, words)
	if len(left) == 0 {
		return in.Program.Help(command.ParsedLine{Verb: v})
	}
	if page := codePage(in.Arg(0)); page != "" && len(in.Args) == 1 {
		in.Out.Page(page)
		return nil
	}
	return noHelp(in.Program, v, left[0])
}

// showCode is for codes that are also the names of commands or topics.
func showCode(in *command.Invocation, code string) error {
	page := codePage(code)
	if page == "" {
		e := cluster.Invalid("topic", "no error has the code %q", api.OneLine(code)).WithHint("list them: paas help codes")
		if near := cluster.Nearest(code, codeNames()); len(near) > 0 {
			e = e.Because("nearest: %s", near[0])
		}
		return e
	}
	in.Out.Page(page)
	return nil
}

// noHelp says which topic or command may have been meant.
func noHelp(p *command.Program, v *command.Verb, word string) error {
	e := cluster.Invalid("topic", "no help for %q", word)
	if topic := command.TopicNames[strings.ToLower(word)]; topic != "" && v == p.Root {
		return e.WithHint("see: paas help " + topic)
	}
	names := slices.Sorted(maps.Keys(topics))
	for _, s := range v.Verbs {
		names = append(names, s.Name)
	}
	if v == p.Root {
		names = append(names, codeNames()...)
	}
	if near := command.Nearest(word, names); near != "" {
		return e.WithHint("did you mean: paas help " + near)
	}
	return e.WithHint("see: paas help")
}
