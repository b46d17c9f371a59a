package cli

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"paas/cli/command"
	"paas/cli/display"
)

// tooLong returns the lines of text that exceed width, except those that are a single word.
func tooLong(text string, width int) (out []string) {
	for line := range strings.SplitSeq(display.Visible(text), "\n") {
		if utf8.RuneCountInString(line) > width && len(strings.Fields(strings.TrimSuffix(line, ` \`))) > 1 {
			out = append(out, line)
		}
	}
	return out
}

// everyVerb calls f for each runnable command.
func everyVerb(f func(v *command.Verb)) {
	var walk func(v *command.Verb)
	walk = func(v *command.Verb) {
		for _, s := range v.Verbs {
			walk(s)
		}
		if v.Run != nil {
			f(v)
		}
	}
	walk(verbs())
}

// No help page is too wide, and wrapping loses no word.
func TestHelpFitsTheTerminal(t *testing.T) {
	p := &command.Program{Root: verbs(), Out: &display.Output{OutStyle: display.Style{Color: true}}}
	pages := map[string]func(width int) string{
		"all":  func(int) string { return p.FullHelp() },
		"paas": func(int) string { return p.RootHelp() }, "topics": func(int) string { return topicList() },
	}
	everyVerb(func(v *command.Verb) {
		pages["paas "+v.Path()] = func(width int) string { return p.VerbHelp(v, width) }
	})
	words := func(text string) []string {
		return slices.DeleteFunc(strings.Fields(display.Visible(text)), func(w string) bool { return w == `\` })
	}
	for name, page := range pages {
		if got := display.FitPage(page(0), 0); got != page(0) {
			t.Errorf("%s: a page for programs was changed", name)
		}
		for _, width := range []int{60, 80, 120} {
			text := display.FitPage(page(width), width)
			if long := tooLong(text, width); long != nil {
				t.Errorf("%s at %d columns: %d lines are too long:\n%s", name, width, len(long), strings.Join(long, "\n"))
			}
			if diff := cmp.Diff(words(page(0)), words(text)); diff != "" {
				t.Errorf("%s at %d columns says something else: %s", name, width, diff)
			}
		}
	}
}

func TestHelpOpensTheRightPage(t *testing.T) {
	for words, firstLine := range map[string]string{
		"env": "Environment variables", "tls": "Domains and TLS", "SSL": "Domains and TLS", "sso": "Single sign-on",
		"healthcheck": "Health checks", "health check": "Health checks", "upgrade": "Upgrading paas", "api": "HTTP API",
		"restore": "Backups and restore", "shell": "One-off jobs and shell access", "registry": "paas registry", "image": "Deploy a Docker image",
		"dashboard": "Dashboard", "dyno": "Migrating from Heroku", "topics": "Pages of the manual", "rate limit": "Rate limits",
		"alerts": "paas alerts", "alerts.md": "Alerts", "services": "paas databases", "databases restore": "paas databases restore",
		"git push": "Deploying with git push", "code env": "error code env", "H-timeout": "error code H-timeout", "7": "exit code 7",
		// The topics of earlier releases.
		"exit-codes": "Exit codes", "limits": "Limits", "cluster": "Cluster", "environment": "CLI environment variables",
		"apps-of-folders": "Select an app", "paas.toml": "paas.toml reference", "volumes": "Volumes", "databases": "Databases",
		"cron": "Cron jobs", "procfile": "Procfile", "app.json": "app.json", "codes": "Error codes",
	} {
		if out, _, code := paasIn(t, strings.Fields("help "+words)...); code != 0 || !strings.HasPrefix(out, firstLine) {
			t.Errorf("paas help %s: exit %d, want %q first:\n%.200s", words, code, firstLine, out)
		}
	}
}
