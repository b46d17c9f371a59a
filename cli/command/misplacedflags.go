package command

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"

	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// misplacedFlag is a flag inside a container's command line that may have been meant to select the app or context.
type misplacedFlag struct {
	at, words int    // its index and its length in words
	flag      string // ours: "-a"
	value     string
}

// readOnlyPrograms have a -a flag without a value, so a name after it is an ordinary argument, as in "ls -a tmp". They
// change nothing, so running one in the wrong app after a typo is harmless.
var readOnlyPrograms = []string{"[", "df", "diff", "du", "grep", "id", "ls", "netstat", "ps", "ss", "strings", "test",
	"uname", "which", "who"}

// findMisplaced searches a command's words up to "--". chooses reports whether value is plausible for flag.
func findMisplaced(words []string, chooses func(flag, value string) bool) (m misplacedFlag, found bool) {
	for i, word := range words {
		if word == "--" {
			break
		}
		name, value, joined := strings.Cut(word, "=")
		flag := map[string]string{"-a": "-a", "--app": "-a", "-r": "-r", "--remote": "-r", "-c": "-c", "--context": "-c"}[name]
		n := 1
		if !joined && i+1 < len(words) {
			value, n = words[i+1], 2
		}
		if flag != "" && value != "" && chooses(flag, value) {
			return misplacedFlag{i, n, flag, value}, true
		}
	}
	return misplacedFlag{}, false
}

// checkHandover rejects "run rake db:migrate -a staging", which would run in the app of the current directory. Words
// after "--" always belong to the container's command.
func (in *Invocation) checkHandover(ctx context.Context) error {
	if !in.line.bare || in.Verb.Needs < NeedsApp {
		return nil
	}
	before := int(in.Verb.PassThrough - FromFirstArg)
	command := in.Args[before:]
	m, found := findMisplaced(command[1:], func(flag, value string) bool { return in.couldChoose(ctx, command[0], flag, value) })
	if !found {
		return nil
	}
	m.at++
	given := strings.Join(command[m.at:m.at+m.words], " ")
	rest := slices.Concat(command[:m.at], command[m.at+m.words:])
	line := func(flag string, command []string) string {
		out := "paas " + in.Verb.Path() + flag
		for _, word := range slices.Concat(in.Args[:before], []string{"--"}, command) {
			out += " " + display.ShellWord(word)
		}
		return out
	}
	return cluster.Invalid("arguments", "%s comes after the command, so nothing was run", format.OneLine(given)).
		Because("all arguments after %s are passed to the command", format.OneLine(command[0])).
		WithHint("if the flag is for paas: " + line(" "+m.flag+" "+display.ShellWord(m.value), rest) +
			"\nif the flag is for the command: " + line("", command))
}

// couldChoose reports whether a flag after the command may be meant to select where it runs. After -a every valid name
// counts, since it may be mistyped or belong to another cluster; for readOnlyPrograms only an existing app does. Other
// programs use -r and -c for many other purposes.
func (in *Invocation) couldChoose(ctx context.Context, program, flag, value string) bool {
	switch flag {
	case "-a":
		if in.line.names("app") || in.line.names("remote") || cluster.AppName(value).Validate() != nil {
			return false
		}
		return !slices.Contains(readOnlyPrograms, path.Base(program)) || in.mayBeApp(ctx, cluster.AppName(value))
	case "-c":
		return !in.line.names("context") && slices.Contains(in.ContextNames(), value)
	}
	if in.line.names("app") || in.line.names("remote") {
		return false
	}
	dir, err := os.Getwd()
	if err != nil || RepositoryRoot(dir) == "" {
		return false
	}
	return strings.Contains(GitRemotes(ctx, dir)[value], "/git/")
}

// mayBeApp reports whether the app exists or the lookup was inconclusive. An app that the caller may not see counts as
// absent.
func (in *Invocation) mayBeApp(ctx context.Context, name cluster.AppName) bool {
	_, err := in.Client.App(ctx, name)
	kind := cluster.KindOf(err)
	return err == nil || kind != cluster.KindNotFound && kind != cluster.KindForbidden
}
