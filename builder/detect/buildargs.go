package detect

import (
	"bytes"
	"strings"

	"github.com/moby/buildkit/frontend/dockerfile/parser"

	"paas/builder/plain"
	"paas/cluster"
)

// buildKitArgs is the prefix of arguments that control BuildKit itself, such as its frontend or cache namespace.
const buildKitArgs = "BUILDKIT_"

// CheckArg returns an error if an app may not pass a build argument to the engine. The error never quotes the value.
func CheckArg(name, value string) *cluster.Error {
	switch {
	case name == "" || strings.ContainsAny(name, "=\x00"):
		return Failed("build", "invalid build argument name %s", plain.Quote(name))
	case strings.HasPrefix(strings.ToUpper(name), buildKitArgs):
		return Failed("build", "build argument %s is reserved: names that start with %s configure the builder",
			plain.Quote(name), buildKitArgs)
	case strings.ContainsRune(value, 0):
		return Failed("build", "the value of build argument %s contains a NUL byte", plain.Quote(name))
	}
	return nil
}

// DeclaredArgs returns the names that the stages of a Dockerfile declare with ARG. It ignores errors, which
// DockerfileRules.Check reports.
func DeclaredArgs(text []byte) map[string]bool {
	parsed, err := parser.Parse(bytes.NewReader(text))
	if err != nil {
		return nil
	}
	names, begun := map[string]bool{}, false
	for _, n := range parsed.AST.Children {
		if strings.EqualFold(n.Value, "onbuild") && n.Next != nil && len(n.Next.Children) > 0 {
			n = n.Next.Children[0]
		}
		if begun = begun || strings.EqualFold(n.Value, "from"); !begun || !strings.EqualFold(n.Value, "arg") {
			continue
		}
		for _, word := range following(n) {
			name, _, _ := strings.Cut(word, "=")
			names[name] = true
		}
	}
	return names
}

// variableRE captures the name of a variable in a word, or its name and an operator that distinguishes unset from empty.
var variableRE = cluster.Pattern(`\$\{([\pL\pN_]+)([-+])|\$\{?([\pL\pN_]+)`)

// varies reports whether versions of BuildKit expand a word differently, so that it cannot be checked.
func (d *dockerfileReader) varies(word string) bool {
	for _, m := range variableRE().FindAllStringSubmatch(word, -1) {
		if name := m[1] + m[3]; d.varying[name] || m[2] != "" && d.args[name] == "" {
			return true
		}
	}
	return false
}
