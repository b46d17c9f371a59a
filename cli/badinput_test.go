//go:build slow

package cli

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
)

// judge says what is wrong with how a bad command line was answered; "" if it
// was refused as it has to be.
func (b *bench) judge(code int, said string) string {
	switch {
	case code == display.ExitOK:
		b.known, b.files = b.state(), b.fingerprint()
		return "it was taken: " + said
	case code != display.ExitUsage && code != display.ExitNotFound && code != display.ExitConflict:
		return fmt.Sprintf("exit %d: %s", code, said)
	case !strings.HasPrefix(said, "✗ ") && !strings.Contains(said, "\n✗ "):
		return "nothing says why: " + said
	case len(said) > 2048:
		return fmt.Sprintf("%d bytes of answer: %.300s", len(said), said)
	case strings.Contains(said, "hunter2") || strings.Contains(said, "internal") || strings.Contains(said, "goroutine"):
		return "it tells too much: " + said
	case !utf8.ValidString(said) || strings.ContainsFunc(said, func(r rune) bool { return r < ' ' && r != '\n' || r == 0x7f || r >= 0x202a && r <= 0x202e }):
		return fmt.Sprintf("unprintable: %q", said)
	}
	return ""
}

// changed says what became different in the cluster or in files since the last look; "" if
// nothing did.
func (b *bench) changed() string {
	if now := b.state(); !maps.Equal(now, b.known) {
		was := b.known
		b.known = now
		return "and yet the cluster changed: " + changes(was, now)
	}
	if now := b.fingerprint(); now != b.files {
		was := b.files
		b.files = now
		return fmt.Sprintf("and yet files changed:\n%s\n%s", was, now)
	}
	return ""
}

// The bad lines are made from the live tree of commands, so a new command, flag or
// argument is among them by itself.
func TestBadInputOfEveryCommandChangesNothing(t *testing.T) {
	b := newBench(t)
	sent, tolerated := 0, 0
	commands := map[string]bool{}
	var walk func(v *command.Verb)
	walk = func(v *command.Verb) {
		for _, s := range v.Verbs {
			walk(s)
		}
		path := v.Path()
		if v.Run == nil {
			return
		}
		commands[path] = true
		t.Run(path, func(t *testing.T) {
			base, ok := goodLines[path]
			if !ok {
				t.Fatalf("paas %s has no line in goodLines: add one that would work", path)
			}
			lines := badLines(v, base)
			all := len(lines)
			lines = slices.DeleteFunc(lines, func(l *badLine) bool { return tamed(l) != "" })
			sent, tolerated = sent+len(lines), tolerated+all-len(lines)
			for i, l := range lines {
				if wrong := b.judge(b.run(l.words)); wrong != "" {
					t.Errorf("paas %s: %s = %s\n\t%.700s", path, l.field, shown(l.value), wrong)
				}
				// A change lasts, and a look costs more than a line, so one look follows all values
				// of a field. With PAAS_ALL_VALUES one follows each.
				if i+1 < len(lines) && lines[i+1].field == l.field && os.Getenv("PAAS_ALL_VALUES") == "" {
					continue
				}
				if wrong := b.changed(); wrong != "" {
					t.Errorf("paas %s: %s = %s or a value before it\n\t%.700s", path, l.field, shown(l.value), wrong)
				}
			}
		})
	}
	walk(verbs())
	for path := range goodLines {
		if !commands[path] {
			t.Errorf("goodLines: there is no command %s", path)
		}
	}
	t.Logf("%d commands, %d bad lines; %d more are not bad", len(commands), sent, tolerated)
}

// badLines returns every bad variant of a line that would work.
func badLines(v *command.Verb, base []string) []*badLine {
	var out []*badLine
	path, flags := strings.Fields(v.Path()), command.FlagTable(v.AllFlags())
	add := func(field, value string, words ...string) {
		out = append(out, &badLine{path: v.Path(), field: field, flag: flags[strings.TrimPrefix(field, "--")],
			value: value, words: slices.Concat(path, words)})
	}
	if len(v.Verbs) == 0 && len(base) == 0 && v.Takes.Max == 0 {
		for _, value := range few {
			add("argument", value, "--", value)
		}
	}
	for i, word := range base {
		if v.Takes.Max == 0 || strings.HasPrefix(word, "-") || i > 0 && base[i-1] == "--" && v.PassThrough != command.NoPassThrough {
			continue
		}
		for _, put := range shapes(v.Path()) {
			for _, value := range hostile {
				// "--" keeps a leading dash from being a flag; what would be one is below.
				words := slices.DeleteFunc(slices.Clone(base), func(w string) bool { return w == "--" || w == word })
				add(fmt.Sprintf("argument %d%s", i, put.name), value,
					append(append(flagsOf(words), "--"), append([]string{put.in(value)}, argsOf(words)...)...)...)
			}
		}
	}
	for _, word := range unknownFlags {
		add("flag", word, append([]string{word}, base...)...)
	}
	for _, f := range v.AllFlags() {
		name := f.Names()[0]
		rest := slices.DeleteFunc(slices.Clone(base), func(w string) bool { return strings.HasPrefix(w, "--"+name+"=") })
		for _, put := range shapes(v.Path() + " --" + name) {
			for _, value := range valuesFor(v, f) {
				add("--"+name+put.name, value, append([]string{"--" + name + "=" + put.in(value)}, rest...)...)
			}
		}
	}
	return out
}

func flagsOf(words []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(w string) bool { return !strings.HasPrefix(w, "-") })
}

func argsOf(words []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(w string) bool { return strings.HasPrefix(w, "-") })
}

// valuesFor returns a third of all that is hostile for a command's own flags, another third
// for the next flag, so that each value is tried on dozens of them. PAAS_ALL_VALUES tries all
// on each. What all commands share is tried on one of them.
func valuesFor(v *command.Verb, f cli.Flag) []string {
	shared := slices.Concat(command.AppFlags(), command.ServerFlags(), command.BaseFlags(), command.WaitFlags())
	isShared := slices.ContainsFunc(shared, func(s cli.Flag) bool { return s.Names()[0] == f.Names()[0] })
	own := slices.ContainsFunc(v.Flags, func(o cli.Flag) bool { return o.Names()[0] == f.Names()[0] })
	values := hostile
	if os.Getenv("PAAS_ALL_VALUES") == "" {
		values = nil
		for i := (len(v.Path()) + len(f.Names()[0])) % 3; i < len(hostile); i += 3 {
			values = append(values, hostile[i])
		}
	}
	if isShared && !(own && v.Needs < command.NeedsApp) && v.Path() != "config set" {
		values = few
	}
	if _, ok := f.(*cli.DurationFlag); ok {
		values = slices.Concat(values, []string{"-1s", "-0.5h", "9999999h", "1d", "5"})
	}
	return values
}
