package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/cli/display"
)

// asksHelp reports whether a line asks for help: it does so wherever -h stands.
func asksHelp(a parsedLine, words []string) bool {
	return len(words) == 0 || slices.Contains(a.flags, "--help") || a.verb.parent == nil && len(a.args) == 0 && len(a.flags) == 0
}

func (p *program) help(a parsedLine) error {
	if a.verb == p.root {
		p.out.Page(p.rootHelp())
		return nil
	}
	p.out.Page(p.verbHelp(a.verb, p.out.Columns()))
	return nil
}

// rootHelp fits one screen: what is used daily line by line, the rest by name.
func (p *program) rootHelp() string {
	s := p.out.OutStyle
	var b strings.Builder
	fmt.Fprintf(&b, "%s — %s%s\n\n", s.Bold("paas"), p.root.summary, s.Dim("   "+p.version))
	for _, g := range groups {
		head := g
		var names []string
		for _, v := range p.root.verbs {
			if v.group != g || v.hidden {
				continue
			}
			names = append(names, v.name)
			if g == groupOperate || g == groupSelf {
				continue
			}
			fmt.Fprintf(&b, "  %s %-12s %s\n", s.Bold(fmt.Sprintf("%-10s", head)), v.name, v.summary)
			head = ""
		}
		if head != "" {
			fmt.Fprintf(&b, "  %s %s\n", s.Bold(fmt.Sprintf("%-10s", head)), strings.Join(names, "  "))
		}
	}
	b.WriteString("\nExamples     paas apps create && git push paas main\n             paas logs -f -p web -n 50\n")
	b.WriteString("More         paas help COMMAND · paas COMMAND -h · paas help exit-codes\n")
	return b.String()
}

// verbHelp is a command's manual page; its command lines fit width.
func (p *program) verbHelp(v *verb, width int) string {
	s := p.out.OutStyle
	var b strings.Builder
	fmt.Fprintf(&b, "paas %s — %s\n\n", v.path(), v.summary)
	if v.run != nil {
		fmt.Fprintf(&b, "%s\n  %s\n", s.Bold("Usage"), strings.TrimSpace("paas "+v.path()+" [FLAG]... "+v.args))
	}
	if len(v.verbs) > 0 {
		fmt.Fprintf(&b, "%s\n", s.Bold("Commands"))
		for _, c := range v.verbs {
			if !c.hidden {
				fmt.Fprintf(&b, "  %-34s %s\n", strings.TrimSpace("paas "+c.path()+" "+c.args), c.summary)
			}
		}
	}
	if v.about != "" {
		fmt.Fprintf(&b, "\n%s\n", v.about)
	}
	if len(v.examples) > 0 {
		fmt.Fprintf(&b, "\n%s\n", s.Bold("Examples"))
		for _, e := range v.examples {
			fmt.Fprintf(&b, "%s\n", strings.Join(display.FitCommand(e, width), "\n"))
		}
	}
	fmt.Fprintf(&b, "\n%s\n", s.Bold("Flags"))
	for _, f := range v.allFlags() {
		if line := flagHelp(f); line != "" {
			fmt.Fprintf(&b, "  %s\n", line)
		}
	}
	return b.String()
}

// flagHelp is one flag's line; "" if it is hidden.
func flagHelp(f cli.Flag) string {
	names, usage := flagParts(f)
	if names == "" {
		return ""
	}
	return fmt.Sprintf("%-28s %s", names, usage)
}

// flagParts are a flag's names with what it takes, and what it does; "" if it is hidden. The
// word in back quotes of its usage names the value.
func flagParts(f cli.Flag) (names, usage string) {
	d, ok := f.(cli.DocGenerationFlag)
	if v, visible := f.(cli.VisibleFlag); !ok || visible && !v.IsVisible() {
		return "", ""
	}
	long := ""
	for _, n := range f.Names() {
		if len(n) == 1 && names == "" {
			names = "-" + n + ", "
		} else if len(n) > 1 && long == "" {
			long = "--" + n
		}
	}
	if names == "" {
		names = "    "
	}
	usage = d.GetUsage()
	value := ""
	if before, rest, ok := strings.Cut(usage, "`"); ok {
		value, rest, _ = strings.Cut(rest, "`")
		usage = before + value + rest
	}
	if d.TakesValue() {
		if _, isTime := f.(*cli.DurationFlag); isTime && d.GetDefaultText() == "0s" {
			usage += "; TIME: 5m or 300s"
			value = cmp.Or(value, "TIME")
		}
		value = cmp.Or(value, "VALUE")
		long += " " + value
	}
	if def := d.GetDefaultText(); d.TakesValue() && def != "" && def != `""` && def != "0s" && def != "0" {
		usage += " (default " + strings.Trim(def, `"`) + ")"
	}
	if env := d.GetEnvVars(); len(env) > 0 {
		usage += " (" + strings.Join(env, ", ") + ")"
	}
	return names + long, usage
}
