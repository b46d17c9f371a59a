package command

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"

	"paas/cli/display"
	"paas/cluster"
)

// misplaced is a flag that stands among the words of a command for a container, and chooses where
// it runs if it is meant for us.
type misplaced struct {
	at, words int    // where it stands, and how many words it has
	flag      string // ours: "-a"
	value     string
}

// lookers are programs whose own -a takes no value, so that a name after it is the next argument, as in
// "ls -a tmp". They change nothing: if an app was meant and mistyped, the wrong one is only looked at.
var lookers = []string{"[", "df", "diff", "du", "grep", "id", "ls", "netstat", "ps", "ss", "strings", "test", "uname", "which", "who"}

// findMisplaced looks through a command's words up to a "--". chooses says whether a value is one
// that the flag of that name could have.
func findMisplaced(words []string, chooses func(flag, value string) bool) (m misplaced, found bool) {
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
			return misplaced{i, n, flag, value}, true
		}
	}
	return misplaced{}, false
}

// checkHandover refuses "run rake db:migrate -a staging": it would run in the app of this folder.
// What stands after "--" is the command's own, whatever it looks like.
func (in *Invocation) checkHandover(ctx context.Context) error {
	if !in.line.bare || in.Verb.Needs < NeedsApp {
		return nil
	}
	before := int(in.Verb.Belongs - AfterNone)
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
	return cluster.Invalid("arguments", "%s stands after the command: nothing was run", display.OneLine(given)).
		Because("everything from %s on belongs to the command", display.OneLine(command[0])).
		WithHint("if it is meant for paas: " + line(" "+m.flag+" "+display.ShellWord(m.value), rest) +
			"\nif it is the command's own: " + line("", command))
}

// couldChoose reports whether a flag after the command may be meant to choose where it runs. Every
// name could be an app's, also one that is mistyped or of another cluster; behind lookers only that of
// an app that there is. Other programs use -r and -c for much else.
func (in *Invocation) couldChoose(ctx context.Context, program, flag, value string) bool {
	switch flag {
	case "-a":
		if in.line.names("app") || in.line.names("remote") || cluster.AppName(value).Validate() != nil {
			return false
		}
		return !slices.Contains(lookers, path.Base(program)) || in.mayBeApp(ctx, cluster.AppName(value))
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

// mayBeApp reports whether there is an app of that name, or no answer that says otherwise. One that
// the caller may not see is none that they mean.
func (in *Invocation) mayBeApp(ctx context.Context, name cluster.AppName) bool {
	_, err := in.Client.App(ctx, name)
	kind := cluster.KindOf(err)
	return err == nil || kind != cluster.KindNotFound && kind != cluster.KindForbidden
}
