package recipe

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"paas/cluster"
)

// StepKind tells how much of a step users see.
type StepKind uint8

const (
	// Housekeeping is hidden unless it fails, and then paas or the node is at fault.
	Housekeeping StepKind = iota
	// Minor is hidden unless it fails, which the app can cause.
	Minor
	// Quiet is named, but its output stays only if it fails. Installations and compilers that list each package are quiet.
	Quiet
	// Own runs a command of the app, whose output is shown.
	Own
)

// Step is one RUN instruction of a generated Dockerfile.
type Step struct {
	Kind    StepKind
	Title   string // "Installing dependencies"
	Command string // what a user would type, such as "npm ci"; "" for a script of paas
	Tools   string // "uv or pip", if the script may use another tool than Command
	Script  string // what runs
	// Then follows in the same instruction, because it needs its cache mounts or would copy its files to another layer. If it
	// fails, the instruction exits with ThenExitCode.
	Then *Step
}

// ThenExitCode tells that Step.Then has failed, and not the command before it.
const ThenExitCode = 222

// Heading returns the title and the command.
func (s Step) Heading() string {
	title := s.Title
	if s.Tools != "" {
		title += " with " + s.Tools
	}
	return strings.TrimSuffix(title+": "+s.Command, ": ")
}

// Shown reports whether users see the step even if it succeeds.
func (s Step) Shown() bool { return s.Kind == Quiet || s.Kind == Own }

// then returns s with a further script at the end of its instruction.
func (s Step) then(next Step) Step {
	if s.Then != nil {
		next = Step{Kind: max(s.Then.Kind, next.Kind), Title: s.Then.Title, Script: s.Then.Script + " \\\n    && " + next.Script}
	}
	s.Then = &next
	return s
}

// instruction returns the text of the RUN instruction, without its options.
func (s Step) instruction() string {
	if s.Then == nil {
		return s.Script
	}
	return fmt.Sprintf("%s \\\n    && { %s || exit %d; }", s.Script, s.Then.Script, ThenExitCode)
}

func housekeeping(title, script string) Step { return Step{Title: title, Script: script} }

func minor(title, script string) Step { return Step{Kind: Minor, Title: title, Script: script} }

// quiet returns a step whose command is its script without the long options that paas adds.
func quiet(title, script string) Step {
	command, _, _ := strings.Cut(typed(script), " --")
	return Step{Kind: Quiet, Title: title, Command: command, Script: script}
}

// quietScript returns a quiet step that no user would type.
func quietScript(title, script string) Step { return Step{Kind: Quiet, Title: title, Script: script} }

// as returns s with another command.
func (s Step) as(command string) Step {
	s.Command = command
	return s
}

const installTitle, buildTitle = "Installing dependencies", "Building"

func installation(script string) Step { return quiet(installTitle, script) }

func compilation(script string) Step { return quiet(buildTitle, script) }

// toolInstallation installs a package manager or another program that the build needs.
func toolInstallation(script string) Step { return minor("Installing build tools", script) }

// own returns the step for a build command that the app has asked for.
func own(script string) Step {
	return Step{Kind: Own, Title: buildTitle, Command: typed(script), Script: script}
}

var (
	assignmentsRE = cluster.Pattern(`^(\w+=("[^"]*"|\S*) )+`)
	toolPathRE    = cluster.Pattern(`^/\w+/bin/`)
)

// typed returns a command without the variables and the directory with which paas runs it.
func typed(script string) string {
	return toolPathRE().ReplaceAllString(assignmentsRE().ReplaceAllString(script, ""), "")
}

func scriptsOf(steps []Step) (scripts []string) {
	for _, s := range steps {
		scripts = append(scripts, s.Script)
	}
	return scripts
}

var referenceRE = cluster.Pattern(`\$\{[^}]*\}|\$\w+`)

// FindStep returns the step of a RUN instruction, as a builder names it after the word RUN and its options. Builders differ in
// how they quote and wrap it, and whether they expand its variables, so only letters and digits outside of variables count.
func FindStep(steps []Step, instruction string) (found Step, ok bool) {
	name, best := letters(strings.Replace(instruction, LoadConfig, "", 1)), 0
	for _, s := range steps {
		parts := referenceRE().Split(s.instruction(), -1)
		for i := range parts {
			parts[i] = letters(parts[i])
		}
		if length := len(strings.Join(parts, "")); length > best && hasParts(name, parts) {
			found, best = s, length
		}
	}
	return found, best > 0
}

func letters(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, text)
}

// hasParts reports whether text consists of the parts in their order, with anything between them.
func hasParts(text string, parts []string) bool {
	text, ok := strings.CutPrefix(text, parts[0])
	if len(parts) == 1 || !ok {
		return ok && text == ""
	}
	text, ok = strings.CutSuffix(text, parts[len(parts)-1])
	return ok && !slices.ContainsFunc(parts[1:len(parts)-1], func(part string) bool {
		_, rest, found := strings.Cut(text, part)
		text = rest
		return !found
	})
}

// Headings returns those of the steps that users see, without repetitions.
func Headings(steps []Step) (headings []string) {
	for _, s := range steps {
		if s.Shown() && !slices.Contains(headings, s.Heading()) {
			headings = append(headings, s.Heading())
		}
	}
	return headings
}
