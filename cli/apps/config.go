package apps

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/builder/detect"
	"paas/builder/plain"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/dotenv"
	"paas/cluster/format"
	"paas/services/dbenv"
)

// ConfigVerb returns the command "paas config".
func ConfigVerb() *command.Verb {
	return &command.Verb{Name: "config", Group: command.GroupChange, Summary: "manage environment variables (config vars)",
		About: "Values are treated as secrets: listings omit them, and each read is recorded as an event.\n" +
			"With -p, the commands manage the variables that all apps of a project share.",
		Examples: []string{"paas config", "paas config set LOG_LEVEL=debug", "paas config get DATABASE_URL"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list environment variables without their values", Needs: command.NeedsApp, Projects: true,
				Examples: []string{"paas config list"}, Run: listConfig},
			{Name: "set", Summary: "set environment variables and restart the app", Args: "KEY=VALUE...", Takes: command.OneOrMore,
				Needs: command.NeedsApp, Projects: true, Changes: true,
				Flags: command.WaitFlags(command.DryRunFlag()), Run: setConfig,
				About: "KEY alone asks for the value on a terminal, and KEY=- reads it from stdin. Both keep it out of your shell\n" +
					"history. In KEY:=VALUE, ${NAME} stands for another variable, also one that paas sets, and $$ for a dollar\n" +
					"sign. With -p, the project's apps restart one after another.\n\n" +
					"The app restarts with the code that is live. If newer code has failed with an error that names the\n" +
					"variable, the command offers on a terminal to deploy that instead.",
				Examples: []string{"paas config set LOG_LEVEL=info WORKERS=4", "paas config set API_KEY=- < key.txt",
					"paas config set 'QUEUE_URL:=${REDIS_URL}/1'", "paas config set LOG_LEVEL=info -p shop"}},
			{Name: "unset", Aliases: []string{"rm"}, Summary: "remove environment variables and restart the app", Args: "KEY...",
				Takes: command.OneOrMore, Needs: command.NeedsApp, Projects: true, Changes: true,
				Flags: command.WaitFlags(command.DryRunFlag()), Run: unsetConfig, Examples: []string{"paas config unset OLD_FLAG"}},
			{Name: "get", Summary: "print the value of an environment variable", Args: "KEY", Takes: command.One,
				Needs: command.NeedsApp, Projects: true, Run: getConfig,
				Examples: []string{"paas config get DATABASE_URL"}},
			{Name: "export", Summary: "print all environment variables in .env format",
				Needs: command.NeedsApp, Projects: true, Run: exportConfig,
				About: "A shell or paas config import reads each value back exactly. References to other variables are exported\n" +
					"as their results, so set those again with := after an import. The export is recorded as an event.",
				Examples: []string{"paas config export > .env", "eval \"$(paas config export -a blog)\"",
					"paas config export --json"}},
			{Name: "import", Summary: "set environment variables from a .env file", Args: "FILE", Takes: command.One,
				Needs: command.NeedsApp, Projects: true, Run: importConfig,
				About: "Use - as FILE to read stdin. Variables that are not in the file are kept. PORT and PAAS_… are\n" +
					"skipped, because paas sets them. --dry-run reads the current values, which is recorded as an event,\n" +
					"but does not print them.",
				Flags: command.WaitFlags(&cli.BoolFlag{Name: "dry-run", Aliases: []string{"diff"},
					Usage: "list the changes, without values, instead of applying them"},
					&cli.BoolFlag{Name: "exit-code", Usage: "with --dry-run, exit 10 if there are changes"}),
				Examples: []string{"paas config import .env", "paas config import .env --dry-run"}},
		}}
}

func listConfig(ctx context.Context, in *command.Invocation) error {
	list, err := configKeys(ctx, in)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		of := " " + in.Unit().Flag()
		if len(list.Keys) == 0 {
			o.Notef("No environment variables are set.\n")
			o.Next("paas config set KEY=VALUE" + of)
			return
		}
		printKeys(o, list.Keys)
		for _, k := range list.Keys {
			if k.Warning != "" {
				o.Warnf("%s", k.Warning)
			}
		}
		if o.OutTTY {
			o.Next("paas config get "+list.Keys[0].Key+of, "paas config export"+of)
		}
	})
}

// parseAssignments reads KEY=VALUE words; the one value "-" is stdin's.
func parseAssignments(words []string, stdin io.Reader) (map[string]cluster.Redacted, error) {
	set, piped := map[string]cluster.Redacted{}, ""
	for i, w := range words {
		key, value, ok := strings.Cut(w, "=")
		if !ok {
			if i > 0 && strings.Contains(words[i-1], "=") {
				before, _, _ := strings.Cut(words[i-1], "=")
				return nil, cluster.Invalid("config", "no variables were set").
					Because("the argument after %s=… is not KEY=VALUE", format.OneLine(before)).
					WithHint("quote values that contain spaces: paas config set " + format.OneLine(before) + "='…'")
			}
			if err := cluster.ValidateConfigKey(key); err != nil {
				return nil, err // no value would mend it
			}
			fixes := cluster.Fixes{cluster.NewFix("try", "paas config set %s=VALUE", key)}
			if len(words) > 1 && cluster.AppName(key).Validate() == nil {
				fixes = append(fixes, cluster.NewFix("or, if it is an app", "paas config set KEY=VALUE -a %s", key))
			}
			return nil, cluster.Invalid("config", "%s is invalid", format.OneLine(key)).
				Because("expected KEY=VALUE").WithFixes(fixes...)
		}
		if err := cluster.ValidateConfigKey(key); err != nil {
			return nil, err
		}
		if _, twice := set[key]; twice {
			return nil, cluster.Invalid("config", "%s is given twice", key)
		}
		if value == "-" {
			if piped != "" {
				return nil, cluster.Invalid("config", "only one value can be read from stdin").
					Because("both %s and %s are set to -", piped, key)
			}
			piped = key
			data, err := io.ReadAll(io.LimitReader(stdin, 2*cluster.MaxConfigValueBytes+8)) // UTF-16 has two bytes for one
			if err != nil {
				return nil, cluster.Invalid("config", "cannot read stdin").Because("%v", err)
			}
			if value, err = plain.Decoded(data); err != nil {
				value = string(data) // validation reports the error with a hint
			}
			value = trimSingleLine(value)
		}
		if err := cluster.ValidateConfigValue(key, value); err != nil {
			return nil, err
		}
		set[key] = cluster.Redacted(value)
	}
	return set, nil
}

// trimSingleLine drops the line break that echo and editors add to a token. A value of several lines is a file, and keeps it.
func trimSingleLine(value string) string {
	line := strings.TrimSuffix(strings.TrimSuffix(value, "\n"), "\r")
	if strings.Contains(line, "\n") {
		return value
	}
	return line
}

// readValues asks for the values if all words are names in capitals. Other words without "=" are more likely a mistake.
func readValues(in *command.Invocation, words []string) (map[string]cluster.Redacted, error) {
	if all := strings.Join(words, " "); in.MayAsk() && !strings.Contains(all, "=") && all == strings.ToUpper(all) {
		return in.AskValues(words)
	}
	return parseAssignments(words, in.Stdin)
}

func setConfig(ctx context.Context, in *command.Invocation) error {
	words, templates := splitTemplates(in.Args)
	set, err := readValues(in, words)
	for _, key := range templates {
		if err == nil {
			_, err = cluster.TemplateReferences(key, set[key])
		}
	}
	if err != nil {
		return err
	}
	return changeConfig(ctx, in, api.ChangeConfig{Set: set, Templates: templates})
}

func unsetConfig(ctx context.Context, in *command.Invocation) error {
	return changeConfig(ctx, in, api.ChangeConfig{Unset: in.Args})
}

func changeConfig(ctx context.Context, in *command.Invocation, change api.ChangeConfig) error {
	for _, warning := range append(dotenv.Doubts(change.Set, change.Templates), dbenv.Warnings(change.Set)...) {
		in.Out.Warnf("%s", warning)
	}
	if in.Project != "" {
		return changeSharedConfig(ctx, in, change)
	}
	if in.Bool("dry-run") {
		return in.DryRun(ctx, api.PreviewRequest{Config: &change})
	}
	if err := in.ConfirmFileLoss(ctx); err != nil {
		return err
	}
	return changeAppConfig(ctx, in, change)
}

// changeLiveConfig releases the live code with changed variables.
func changeLiveConfig(ctx context.Context, in *command.Invocation, change api.ChangeConfig) error {
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.Client.ChangeConfig(ctx, in.App, change)
	})
	if err != nil {
		return err
	}
	doing, done, keys := "Setting", "set", strings.Join(slices.Sorted(maps.Keys(change.Set)), ", ")
	if len(change.Unset) > 0 {
		doing, done, keys = "Unsetting", "unset", strings.Join(change.Unset, ", ")
	}
	if res.Deployment == "" && !in.Out.JSON && !in.JSONStream() {
		// The values are the same as before, or the app has no release yet.
		in.Out.Done("%s %s; no restart needed", keys, done)
		return nil
	}
	in.Out.Notef("%s %s and restarting %s … %s\n", doing, keys, in.App, display.VersionText(res.Release))
	if err := in.Finish(ctx, res); err != nil {
		return err
	}
	noteRebuild(in, change)
	return nil
}

// noteRebuild prints a note if a build may have embedded a variable that has changed.
func noteRebuild(in *command.Invocation, change api.ChangeConfig) {
	for _, key := range append(slices.Sorted(maps.Keys(change.Set)), change.Unset...) {
		if detect.Public(key) {
			in.Out.Notef("Pages built with %s keep the old value until you rebuild: paas rebuild -a %s\n", key, in.App)
			return
		}
	}
}

func getConfig(ctx context.Context, in *command.Invocation) error {
	v, err := configValue(ctx, in, in.Arg(0))
	if err != nil {
		return err
	}
	if in.Out.JSON {
		return in.Out.Object(v)
	}
	_, err = io.WriteString(in.Out.Out, v.Value+"\n") // raw: no transliteration
	return err
}

func importConfig(ctx context.Context, in *command.Invocation) error {
	set, left, err := readDotenv(in.Arg(0), in.Stdin)
	if err != nil {
		return notSet(in.Arg(0), display.AsError(err))
	}
	for _, key := range left {
		in.Out.Warnf("skipping %s: it is set by paas", key)
	}
	list, err := configKeys(ctx, in)
	if err != nil {
		return err
	}
	for _, key := range dotenv.LaptopKeys(set, api.LinkedKeys(list.Keys)) {
		delete(set, key)
		in.Out.Warnf("skipping %s: it would replace a linked database with one on localhost", key)
	}
	if in.Bool("dry-run") {
		return diffConfig(ctx, in, list, set)
	}
	if len(set) == 0 {
		return cluster.Invalid("config", "no variables were set").Because("%s contains no variables to import", in.Arg(0)).
			WithHint("add lines of the form KEY=VALUE")
	}
	in.Header()
	return changeConfig(ctx, in, api.ChangeConfig{Set: set})
}

// configChange is one line of a diff. Values are never part of it.
type configChange struct {
	Key    string `json:"key"`
	Change string `json:"change"` // "added", "changed", "same", "kept"
}

// diffConfig compares a file with the app's config. It reads the values, which is audited, and keeps them in memory
// only.
func diffConfig(ctx context.Context, in *command.Invocation, list *api.ConfigList, set map[string]cluster.Redacted) error {
	var diff []configChange
	for _, k := range list.Keys {
		value, there := set[k.Key]
		if !there {
			diff = append(diff, configChange{k.Key, "kept"})
			continue
		}
		now, err := configValue(ctx, in, k.Key)
		if err != nil {
			return err
		}
		word := "changed"
		if now.Value == value.Reveal() {
			word = "same"
		}
		diff = append(diff, configChange{k.Key, word})
		delete(set, k.Key)
	}
	for _, key := range slices.Sorted(maps.Keys(set)) {
		diff = append(diff, configChange{key, "added"})
	}
	slices.SortFunc(diff, func(a, b configChange) int { return strings.Compare(a.Key, b.Key) })
	if err := in.Print(diff, func(o *display.Output) { printDiff(o, diff) }); err != nil {
		return err
	}
	changes := slices.ContainsFunc(diff, func(c configChange) bool { return c.Change == "added" || c.Change == "changed" })
	if changes && in.Bool("exit-code") {
		return display.ExitStatus(display.ExitChanges)
	}
	return nil
}

func printDiff(o *display.Output, diff []configChange) {
	signs := map[string]string{"added": "+", "changed": "~", "same": "=", "kept": " "}
	for _, c := range diff {
		line := signs[c.Change] + " " + c.Key
		switch c.Change {
		case "added":
			line = o.OutStyle.Green(line)
		case "changed":
			line = o.OutStyle.Yellow(line)
		default:
			line = o.OutStyle.Dim(line + "  (" + c.Change + ")")
		}
		o.Printf("%s\n", line)
	}
}
