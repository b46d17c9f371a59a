package architecture

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	levelConstant = regexp.MustCompile(`^[lL]evel[A-Z]`)
	levelValue    = regexp.MustCompile(`([fF]eature|Node|Router|Schedule)Level(\(.*\))?$`)
	levelRow      = regexp.MustCompile(`^(needs|omitsBelow)$`)
	levelFunction = regexp.MustCompile(`Level(Of|If)?$|^levelOf.`)
)

func TestFeatureLevelsHaveTheirNumbersInOneFile(t *testing.T) {
	for _, s := range code(t) {
		if s.path == "cluster/level.go" || testSupport.MatchString(s.path) {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			if numbersLevel(n) {
				t.Errorf("%s: name the feature in cluster/level.go, and use that constant", s.at(n))
			}
			return true
		})
	}
}

// numbersLevel reports whether n declares, compares or requires a feature level as a number.
func numbersLevel(n ast.Node) bool {
	is := func(e ast.Expr, pattern *regexp.Regexp) bool { return pattern.MatchString(types.ExprString(e)) }
	number := func(e ast.Expr) bool { // 0 and 1 mean any version
		literal, ok := e.(*ast.BasicLit)
		return ok && literal.Kind == token.INT && literal.Value != "0" && literal.Value != "1"
	}
	switch n := n.(type) {
	case *ast.ValueSpec:
		return is(n.Names[0], levelConstant) && slices.ContainsFunc(n.Values, number)
	case *ast.BinaryExpr:
		return is(n.X, levelValue) && number(n.Y) || number(n.X) && is(n.Y, levelValue)
	case *ast.KeyValueExpr:
		return is(n.Key, levelValue) && number(n.Value)
	case *ast.CallExpr:
		return is(n.Fun, levelRow) && slices.ContainsFunc(n.Args, number)
	}
	return false
}

func TestCommandsHaveTheirLevelsInOneTable(t *testing.T) {
	for _, s := range code(t) {
		if !strings.HasPrefix(s.path, "store/command/") {
			continue
		}
		for _, d := range s.file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if ok && levelFunction.MatchString(f.Name.Name) && f.Type.Results != nil &&
				types.ExprString(f.Type.Results.List[0].Type) == "int" {
				t.Errorf("%s: add a row to levelRules instead", s.at(f))
			}
		}
	}
}

func TestFeaturesAreCheckedWithSupports(t *testing.T) {
	for _, s := range code(t) {
		if s.top == "cli" || testSupport.MatchString(s.path) { // a client knows only the number
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			if e, ok := n.(*ast.BinaryExpr); ok && strings.HasSuffix(types.ExprString(e.X), ".FeatureLevel") {
				if name := types.ExprString(e.Y); levelConstant.MatchString(name[strings.LastIndex(name, ".")+1:]) {
					t.Errorf("%s: call Supports", s.at(n))
				}
			}
			return true
		})
	}
}
