package architecture

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// inputGates lists the calls that are unsafe with untrusted input, what to call in their place, and the only files that
// may make them.
var inputGates = []struct {
	calls, instead string
	files          []string
}{
	{`^yaml\.(Unmarshal|NewDecoder|Load|NewLoader)`, "package yamlfile", []string{"builder/yamlfile/parse.go"}},
	{`^composeloader\.(Load|Parse)`, "compose.Load, which first passes each file to yamlfile", []string{"project/compose/load.go"}},
	{`^toml\.(Unmarshal|NewDecoder|Decode)`, "package tomlfile",
		[]string{"builder/tomlfile/decode.go", "cli/command/contexts.go", "services/recipe.go", // paas writes the latter's files
			"agent/engine/imagedir.go"}}, // only root can write containerd's configuration
	{`\.CopyToContainer$`, "Docker.sendArchive", []string{"agent/engine/docker_files.go"}},
}

func TestUntrustedInputPassesItsGate(t *testing.T) {
	for _, gate := range inputGates {
		calls, seen := regexp.MustCompile(gate.calls), map[string]bool{}
		for _, s := range code(t) {
			ast.Inspect(s.file, func(n ast.Node) bool {
				if call, ok := n.(*ast.SelectorExpr); ok && calls.MatchString(types.ExprString(call)) {
					seen[s.path] = true
					if !slices.Contains(gate.files, s.path) {
						t.Errorf("%s: %s is unsafe with untrusted input: use %s", s.at(n), call.Sel, gate.instead)
					}
				}
				return true
			})
		}
		for _, file := range gate.files {
			if !seen[file] {
				t.Errorf("inputGates: %s has no call that matches %s: remove it", file, gate.calls)
			}
		}
	}
}

func TestParsersAreImportedUnderTheirOwnNames(t *testing.T) {
	for _, s := range code(t) {
		for _, spec := range s.file.Imports {
			if path := spec.Path.Value; spec.Name != nil && (strings.Contains(path, "yaml") || strings.Contains(path, "toml")) {
				t.Errorf("%s: the name %s hides this parser from inputGates: remove it", s.at(spec), spec.Name)
			}
		}
	}
}
