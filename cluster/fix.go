package cluster

import (
	"fmt"
	"slices"
	"strings"
)

// Fix is one thing that a user can do about an error or a warning. The CLI prints its command or flags, the dashboard names the page
// or field that does the same, and the MCP server names the tool. It has a Command, Flags, or neither.
type Fix struct {
	// Text is a clause that fits each of those clients, such as "detach it first".
	Text    string `json:"text,omitempty"`
	Command string `json:"command,omitempty" doc:"A command line. Words in capitals are placeholders"`
	Details bool   `json:"details,omitempty" doc:"The command only shows more about the problem"`
	Flags   []Flag `json:"flags,omitempty" doc:"The flags with which to repeat the request"`
	Omit    bool   `json:"omit,omitempty" doc:"Repeat the request without those flags instead"`
}

// Flag is a flag of the CLI, without its dashes. Value is an example, a placeholder in capitals, or "".
type Flag struct {
	Name  string `json:"name"`
	Value string `json:"value,omitempty"`
}

// NewFix returns the fix that runs a command line.
func NewFix(text, command string, args ...any) Fix {
	return Fix{Text: text, Command: fmt.Sprintf(command, args...)}
}

// Details returns a fix whose command line shows more about the problem. text may be "".
func Details(text, command string, args ...any) Fix {
	return Fix{Text: text, Command: fmt.Sprintf(command, args...), Details: true}
}

// FlagFix returns the fix that repeats the request with flags, each given as "name" or "name=value".
func FlagFix(text string, flags ...string) Fix {
	f := Fix{Text: text}
	for _, flag := range flags {
		name, value, _ := strings.Cut(flag, "=")
		f.Flags = append(f.Flags, Flag{name, value})
	}
	return f
}

// String returns f as a line for a terminal.
func (f Fix) String() string {
	flags := ""
	for _, flag := range f.Flags {
		flags += " --" + flag.Name
		if strings.ContainsAny(flag.Value, " (*") {
			flags += " '" + flag.Value + "'"
		} else if flag.Value != "" {
			flags += " " + flag.Value
		}
	}
	switch {
	case f.Omit:
		return f.Before("omit" + flags)
	case f.Details:
		return f.Before("see: " + f.Command)
	case f.Command != "":
		return f.Text + ": " + f.Command
	case flags != "":
		return f.Text + ":" + flags
	}
	return f.Text
}

// Before returns the text of f, if any, followed by another clause.
func (f Fix) Before(clause string) string {
	if f.Text == "" {
		return clause
	}
	return f.Text + "; " + clause
}

// exampleText is the Text of a fix whose command only shows a valid value.
const exampleText = "for example"

// IsExample reports whether the command of f only shows a valid value, so that no page can stand in for it.
func (f Fix) IsExample() bool { return f.Text == exampleText }

// CommandLine is the meaning of a fix's command. A test of package cli compares it with the CLI's parser.
type CommandLine struct {
	// Unit has the values of --app and --project, which may be placeholders.
	Unit
	// Words are the command's name and then its arguments. They end at any other flag, because only the CLI knows whether
	// that takes a value.
	Words []string
	// Rest has the other flags, and all words from "--" or an operator of the shell on.
	Rest []string
}

var (
	shellWordRE  = Pattern(`(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^\s;&|<>()])+|[;&|<>()]+`)
	shellQuoteRE = Pattern(`'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)`)
)

// Words returns the words of the command after the program's name, with their quotes.
func (f Fix) Words() []string {
	words := shellWordRE().FindAllString(f.Command, -1)
	return words[min(1, len(words)):]
}

// Line reads the command. It returns the zero value if that begins with another program, such as git.
func (f Fix) Line() (l CommandLine) {
	if !strings.HasPrefix(f.Command, "paas ") {
		return l
	}
	unquote := func(word string) string { return shellQuoteRE().ReplaceAllString(word, "$1$2$3") }
	for words := f.Words(); len(words) > 0; words = words[1:] {
		word := unquote(words[0])
		if word == "--" || strings.ContainsAny(words[0][:1], ";&|<>()#") {
			l.Rest = append(l.Rest, words...)
			break
		}
		flag, value, joined := strings.Cut(word, "=")
		isApp := flag == "-a" || flag == "--app"
		isProject := flag == "--project" || flag == "-p" && slices.Index(l.Words, "logs") != 0 // there it is --process
		if (isApp || isProject) && !joined && len(words) > 1 {
			words, value = words[1:], unquote(words[1])
		}
		switch {
		case isApp:
			l.App = AppName(value)
		case isProject:
			l.Project = ProjectName(value)
		case len(l.Rest) > 0 || strings.HasPrefix(word, "-"):
			l.Rest = append(l.Rest, word)
		default:
			l.Words = append(l.Words, word)
		}
	}
	return l
}

// After returns f with a clause before its text, such as the warning that f addresses.
func (f Fix) After(format string, args ...any) Fix {
	f.Text = strings.TrimSuffix(fmt.Sprintf(format, args...)+"; "+f.Text, "; ")
	return f
}

// IfCommand returns f for an optional field, or nil if it has no command.
func (f Fix) IfCommand() *Fix {
	if f.Command == "" {
		return nil
	}
	return &f
}

// List returns f as a list, which is empty for nil.
func (f *Fix) List() Fixes {
	if f == nil {
		return nil
	}
	return Fixes{*f}
}

// Fixes are the lines of a hint, or a list of warnings.
type Fixes []Fix

// TextOnly returns a fix without a command for each text that is not empty.
func TextOnly(texts ...string) (all Fixes) {
	for _, text := range texts {
		if text != "" {
			all = append(all, Fix{Text: text})
		}
	}
	return all
}

// String returns the hint for a terminal.
func (all Fixes) String() string { return strings.Join(all.Lines(), "\n") }

// Lines returns each fix as a line for a terminal.
func (all Fixes) Lines() (lines []string) {
	for _, f := range all {
		lines = append(lines, f.String())
	}
	return lines
}

// Commands returns the fixes that have a command. The API sends them next to the Lines of a list of warnings.
func (all Fixes) Commands() (found Fixes) {
	for _, f := range all {
		found = append(found, f.IfCommand().List()...)
	}
	return found
}

// Of returns the fix that prints as line. If there is none, the result has only that text.
func (all Fixes) Of(line string) Fix {
	if i := slices.IndexFunc(all, func(f Fix) bool { return f.String() == line }); i >= 0 {
		return all[i]
	}
	return Fix{Text: line}
}

// Edit returns a copy in which edit has changed each text and command.
func (all Fixes) Edit(edit func(string) string) Fixes {
	all = slices.Clone(all)
	for i, f := range all {
		all[i].Text, all[i].Command = edit(f.Text), edit(f.Command)
	}
	return all
}

// Or returns all, followed by an alternative. Either may be empty.
func (all Fixes) Or(other ...Fix) Fixes {
	both := slices.Concat(all, other)
	if len(all) > 0 && len(other) > 0 && other[0].Text != "" {
		both[len(all)].Text = "or " + other[0].Text
	}
	return both
}

// OfferFlag reports whether one of the fixes repeats the request with a flag.
func (all Fixes) OfferFlag(name string) bool {
	return slices.ContainsFunc(all, func(f Fix) bool {
		return !f.Omit && slices.ContainsFunc(f.Flags, func(flag Flag) bool { return flag.Name == name })
	})
}

// WithFixes returns a copy that has only these fixes, and the hint that follows from them.
func (e *Error) WithFixes(fixes ...Fix) *Error {
	c := e.WithHint(Fixes(fixes).String())
	if len(fixes) > 0 {
		c.Fixes = new(Fixes(fixes))
	}
	return c
}

// WithFix is WithFixes for one NewFix.
func (e *Error) WithFix(text, command string, args ...any) *Error {
	return e.WithFixes(NewFix(text, command, args...))
}

// WithDetails is WithFixes for one Details.
func (e *Error) WithDetails(text, command string, args ...any) *Error {
	return e.WithFixes(Details(text, command, args...))
}

// WithFlags is WithFixes for one FlagFix.
func (e *Error) WithFlags(text string, flags ...string) *Error {
	return e.WithFixes(FlagFix(text, flags...))
}

// WithoutFlag returns a copy whose fix is to omit a flag.
func (e *Error) WithoutFlag(name string) *Error {
	return e.WithFixes(Fix{Flags: []Flag{{Name: name}}, Omit: true})
}

// AllFixes returns the fixes of e; see FixesOf.
func (e *Error) AllFixes() Fixes { return FixesOf(e.Hint, e.Fixes) }

// FixesOf returns the fixes from which a hint follows. Any other hint, such as that of an older node, becomes one fix that
// has only text. The caller must not change the result.
func FixesOf(hint string, fixes *Fixes) Fixes {
	if hint != "" && fixes != nil && fixes.String() == hint {
		return slices.Clip(*fixes)
	}
	return TextOnly(hint)
}
