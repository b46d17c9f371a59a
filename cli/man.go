package cli

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/manual"
	"paas/cluster"
	"paas/cluster/format"
	"paas/docs"
)

// writeManual writes a man page for each visible command and each topic, from the same data as the help.
func writeManual(in *command.Invocation, dir string) error {
	pages := map[string]string{"paas.1": rootPage(in.Root), "paas-codes.7": codesPage()}
	addPages(pages, in.Root)
	for _, name := range manTopics() {
		s, ok := manual.Topic(name)
		if !ok {
			s, _ = docs.Open(name)
		}
		pages["paas-"+name+".7"] = manHead("paas-"+name, 7) + section("NAME", "paas-"+name+" \\- "+roff(s.Title)) +
			section("DESCRIPTION", literal(manual.Text(s, display.Style{}, manColumns)))
	}
	for name, page := range maps.Clone(pages) {
		if rest, ok := strings.CutPrefix(name, "paas-databases"); ok && strings.HasSuffix(name, ".1") {
			pages["paas-services"+rest] = page // the command's former name
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return cluster.Invalid("man", "cannot write the man pages").Because("%v", rest.RootCause(err))
	}
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(pages[name]), 0o644); err != nil {
			return cluster.Invalid("man", "cannot write all man pages").Because("%v", rest.RootCause(err))
		}
	}
	return in.Print(map[string]any{"dir": dir, "pages": len(pages)}, func(o *display.Output) {
		o.Done("%s are in %s", format.Count(len(pages), "manual page"), dir)
		o.Next("man -l " + display.ShellWord(filepath.Join(dir, "paas.1")))
	})
}

// manColumns fits the text of a man page, which is indented, on 80 columns.
const manColumns = 72

// manTopics returns the names of the help topics and of the manual's pages, with their aliases, sorted.
func manTopics() []string {
	names := manual.Topics()
	for _, page := range docs.All() {
		names = append(names, strings.TrimSuffix(page.Ref, ".md"))
	}
	for alias := range docs.Aliases() {
		if name, isPage := strings.CutSuffix(alias, ".md"); isPage {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// addPages adds the pages of the commands below v.
func addPages(pages map[string]string, v *command.Verb) {
	for _, s := range v.Verbs {
		if s.Hidden {
			continue
		}
		pages[pageName(s)+".1"] = commandPage(s)
		addPages(pages, s)
	}
}

// pageName returns a name in git's style, such as "paas-config-set".
func pageName(v *command.Verb) string { return "paas-" + strings.ReplaceAll(v.Path(), " ", "-") }

func rootPage(root *command.Verb) string {
	var b strings.Builder
	b.WriteString(manHead("paas", 1) + section("NAME", "paas \\- "+roff(root.Summary)) + section("SYNOPSIS",
		".B paas\nCOMMAND [FLAG]... [ARGUMENT]...") + ".SH COMMANDS\n")
	for _, v := range root.Verbs {
		if !v.Hidden {
			fmt.Fprintf(&b, ".TP\n.BR %s (1)\n%s\n", pageName(v), roff(v.Summary))
		}
	}
	b.WriteString(".SH FILES\n.TP\n.I ~/.config/paas\ncontexts and credentials\n.SH SEE ALSO\n")
	for i, name := range append(manTopics(), "codes") {
		if i > 0 {
			b.WriteString(",\n")
		}
		fmt.Fprintf(&b, ".BR paas-%s (7)", name)
	}
	return b.String() + "\n"
}

func commandPage(v *command.Verb) string {
	name := pageName(v)
	var b strings.Builder
	b.WriteString(manHead(name, 1) + section("NAME", name+" \\- "+roff(v.Summary)))
	if v.Run != nil {
		b.WriteString(section("SYNOPSIS", ".B paas "+v.Path()+"\n"+roff(strings.TrimSpace("[FLAG]... "+v.Args))))
	}
	if v.About != "" {
		b.WriteString(section("DESCRIPTION", roff(v.About)))
	}
	if len(v.Verbs) > 0 {
		b.WriteString(".SH COMMANDS\n")
		for _, s := range v.Verbs {
			if !s.Hidden {
				fmt.Fprintf(&b, ".TP\n.BR %s (1)\n%s\n", pageName(s), roff(s.Summary))
			}
		}
	}
	b.WriteString(".SH OPTIONS\n")
	for _, f := range v.AllFlags() {
		if names, text := command.FlagParts(f); names != "" {
			fmt.Fprintf(&b, ".TP\n.B %s\n%s\n", roff(strings.TrimSpace(names)), roff(text))
		}
	}
	if len(v.Examples) > 0 {
		b.WriteString(section("EXAMPLES", literal(strings.Join(v.Examples, "\n"))))
	}
	return b.String() + section("SEE ALSO", ".BR paas (1)")
}

func codesPage() string {
	var b strings.Builder
	b.WriteString(manHead("paas-codes", 7) + section("NAME", "paas-codes \\- error codes") +
		section("DESCRIPTION", "They appear in --json output, API responses and the router's error pages.") + ".SH CODES\n")
	for _, h := range allCodes() {
		fmt.Fprintf(&b, ".TP\n.B %s\n%s\n.br\n%s\n", roff(h.codes), roff(h.why), roff(strings.ReplaceAll(h.do, "`", "")))
	}
	return b.String()
}

func manHead(name string, chapter int) string {
	return fmt.Sprintf(".TH %s %d \"\" \"paas %s\" \"paas\"\n", strings.ToUpper(name), chapter, programVersion())
}

func section(title, text string) string { return ".SH " + title + "\n" + text + "\n" }

// literal formats text with its line breaks preserved.
func literal(text string) string { return ".nf\n" + roff(strings.TrimRight(text, "\n")) + "\n.fi" }

// roff escapes text so that the formatter reads none of it as a request.
func roff(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`, "…", "...", "→", "->", "✓", "*").Replace(text)
	lines := strings.Split(text, "\n")
	for i, l := range lines {
		if strings.HasPrefix(l, ".") || strings.HasPrefix(l, "'") {
			lines[i] = `\&` + l
		}
	}
	return strings.Join(lines, "\n")
}
