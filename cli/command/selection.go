package command

import (
	"slices"
	"strings"

	"paas/cli/display"
	"paas/cluster"
)

// withSelection applies addSelection to the commands that an error suggests.
func (in *Invocation) withSelection(err error) error {
	e, direct := err.(*cluster.Error) // a wrapped one keeps its exit code and its hint
	if !direct || e.AllFixes().Commands() == nil {
		return err
	}
	fixes := slices.Clone(e.AllFixes())
	for i, f := range fixes {
		fixes[i].Command = in.addSelection(f.Command)
	}
	return e.WithFixes(fixes...)
}

// addSelection repeats the user's --app, --remote and --context in a suggested command that lacks them. It would otherwise
// fail, or act on the directory's app or in the current context. Anything but one plain command is returned as it is.
func (in *Invocation) addSelection(command string) string {
	if !strings.HasPrefix(command, "paas ") || strings.ContainsAny(command, ";&|(#<>\n") || strings.Contains(command, "  ") {
		return command
	}
	words := cluster.Fix{Command: command}.Words()
	head, tail, dashes := strings.Cut(command, " -- ")
	line, err := Parse(in.Root, words)
	if err != nil || line.Stray != "" || AsksHelp(line, words) || line.Verb.PassThrough != NoPassThrough && !dashes {
		return command
	}
	selects := slices.ContainsFunc([]string{"app", "project", "remote"}, line.names) || slices.Contains(line.Flags, "--all")
	lacksApp := line.Verb.Needs >= NeedsApp && !selects
	if lacksApp && in.Source == "--app" {
		head += " -a " + string(in.App)
	}
	if remote := in.String("remote"); lacksApp && remote != "" && in.Verb.Needs >= NeedsApp {
		head += " -r " + display.ShellWord(remote)
	}
	if name := in.String("context"); name != "" && line.Verb.Needs >= NeedsServer && !line.names("context") {
		head += " -c " + display.ShellWord(name)
	}
	if dashes {
		return head + " -- " + tail
	}
	return head
}
