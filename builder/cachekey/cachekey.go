package cachekey

import (
	"bytes"
	"slices"
	"strings"

	"github.com/moby/buildkit/frontend/dockerfile/parser"

	"paas/cluster"
)

// Scope is the set of builds that may reuse a layer. A greater Scope is a smaller set.
type Scope int

const (
	// Shared is every build on the engine.
	Shared Scope = iota
	// App is the builds of one app.
	App
	// Config is the builds of one app with the same variables.
	Config
)

// Build holds the inputs that decide which steps can see a secret.
type Build struct {
	Dockerfile []byte
	// Args are the build arguments. Each counts as a secret.
	Args map[string]string
	// Triggers are the ONBUILD instructions of the images that the Dockerfile uses.
	Triggers []string
}

// proxyArgs reach every step without an ARG instruction, and BuildKit omits them from cache keys.
var proxyArgs = []string{"HTTP_PROXY", "HTTPS_PROXY", "FTP_PROXY", "ALL_PROXY", "NO_PROXY"}

var (
	// runRE matches a line up to the end of the keyword RUN.
	runRE = cluster.Pattern(`(?i)^\s*run`)
	// mountsRE matches the frontends that are known to support RUN --mount: versions 1.2 and later.
	mountsRE = cluster.Pattern(`^[^:@]*(:(latest|labs|master|1(\.([2-9]|[1-9][0-9]+)(\.[0-9]+)?)?(-labs)?)(@.*)?)?$`)
)

// Mark returns the Dockerfile with the key of its scope in each step that is not Shared, or nil if it changes no step.
// Every instruction stays on its line. Keys must consist of letters and digits.
//
// rest is the scope of the steps that cannot be marked. The caller must apply it to the whole build.
func (b Build) Mark(key func(Scope) string) (marked []byte, rest Scope) {
	steps, rest := b.scan()
	if len(steps) == 0 {
		return nil, rest
	}
	if syntax, _, _, _ := parser.DetectSyntax(b.Dockerfile); !mountsRE().MatchString(syntax) {
		return nil, b.Scope()
	}
	lines := bytes.SplitAfter(b.Dockerfile, []byte("\n"))
	for number, scope := range steps {
		line := lines[number-1]
		keyword := runRE().Find(line)
		if keyword == nil { // it continues on the next line
			return nil, b.Scope()
		}
		// No such secret exists, so nothing is mounted, and the step cannot read the key.
		flag := " --mount=type=secret,id=paas/" + key(scope)
		lines[number-1] = slices.Concat(keyword, []byte(flag), line[len(keyword):])
	}
	marked = bytes.Join(lines, nil)
	if _, err := parser.Parse(bytes.NewReader(marked)); err != nil { // a line has become too long
		return nil, b.Scope()
	}
	return marked, rest
}

// Scope returns the greatest scope of any step, for a build that does not use Mark.
func (b Build) Scope() Scope {
	steps, all := b.scan()
	for _, scope := range steps {
		all = max(all, scope)
	}
	return all
}

// scan returns the RUN instructions that are not Shared by their first line, and the scope of all other steps.
func (b Build) scan() (steps map[int]Scope, rest Scope) {
	for name := range b.Args {
		if slices.Contains(proxyArgs, strings.ToUpper(name)) {
			rest = App
		}
	}
	parsed, err := parser.Parse(bytes.NewReader(b.Dockerfile))
	if err != nil {
		return nil, Config
	}
	steps = map[int]Scope{}
	args := Shared // never reset, because stages inherit arguments
	for _, n := range parsed.AST.Children {
		switch strings.ToLower(n.Value) {
		case "arg":
			args = max(args, b.scopeOf(n))
		case "run":
			if scope := max(args, b.scopeOf(n)); scope != Shared {
				steps[n.StartLine] = scope
			}
		case "onbuild": // a key in it would be stored in the image
			if n.Next != nil && len(n.Next.Children) > 0 {
				rest = max(rest, b.triggerScope(n.Next.Children))
			}
		}
	}
	for _, trigger := range b.Triggers {
		parsed, err := parser.Parse(strings.NewReader(trigger))
		if err != nil {
			return nil, Config
		}
		rest = max(rest, b.triggerScope(parsed.AST.Children))
	}
	return steps, rest
}

// triggerScope returns the scope of instructions that run in another stage, where any argument may be set.
func (b Build) triggerScope(instructions []*parser.Node) (scope Scope) {
	if len(b.Args) > 0 {
		scope = App
	}
	for _, n := range instructions {
		scope = max(scope, b.scopeOf(n))
	}
	return scope
}

// scopeOf returns the scope of what an instruction mounts or declares.
func (b Build) scopeOf(n *parser.Node) (scope Scope) {
	for _, flag := range n.Flags {
		if options, ok := strings.CutPrefix(strings.ToLower(unquote(flag)), "--mount="); ok {
			scope = max(scope, mountScope(options))
		}
	}
	for word := n.Next; word != nil && strings.EqualFold(n.Value, "arg"); word = word.Next {
		name, _, _ := strings.Cut(unquote(word.Value), "=")
		if _, set := b.Args[name]; set || strings.Contains(name, "$") {
			scope = max(scope, App)
		}
	}
	return scope
}

// mountScope returns the scope of a mount. Any type that is not known to be harmless, such as a variable, counts as a
// secret.
func mountScope(options string) (scope Scope) {
	for option := range strings.SplitSeq(options, ",") {
		switch name, value, _ := strings.Cut(option, "="); {
		case name != "type", value == "bind", value == "tmpfs":
		case value == "cache": // steps with secrets may have written to it
			scope = App
		default:
			return Config
		}
	}
	return scope
}

func unquote(word string) string {
	return strings.NewReplacer(`"`, "", `'`, "", `\`, "", "`", "").Replace(word)
}
