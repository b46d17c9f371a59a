package cluster

import (
	"fmt"
	"slices"
	"strings"
)

// Fix is one thing that a user can do about an error. The CLI prints its command or flags, the dashboard names the page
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
		if flags += " --" + flag.Name; strings.ContainsAny(flag.Value, " (*") {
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

// Words returns the words of the command after the program's name.
func (f Fix) Words() []string {
	words := strings.Fields(f.Command)
	return words[min(1, len(words)):]
}

// Fixes are the lines of a hint.
type Fixes []Fix

// String returns the hint for a terminal.
func (all Fixes) String() string {
	lines := make([]string, len(all))
	for i, f := range all {
		lines[i] = f.String()
	}
	return strings.Join(lines, "\n")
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

// AllFixes returns the fixes of e. A hint that does not follow from fixes, such as that of an older node, becomes one
// fix that has only text. The caller must not change the result.
func (e *Error) AllFixes() Fixes {
	switch {
	case e.Hint == "":
		return nil
	case e.Fixes != nil && e.Fixes.String() == e.Hint:
		return slices.Clip(*e.Fixes)
	}
	return Fixes{{Text: e.Hint}}
}
