package cli

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"paas/cli/display"
	"paas/cluster"
)

// codeArgument maps error constructors to the index of their code argument.
var codeArgument = map[string]int{"Invalid": 0, "NotFound": 0, "Conflict": 0, "Errorf": 1, "Failed": 0, "FailedAt": 0,
	"unavailable": 0, "NoStartCommand": 0}

// codesInSource returns the codes that the source passes to error constructors or assigns to a failure's field.
func codesInSource(t *testing.T) map[string]string {
	t.Helper()
	constants, found, named := map[string]string{}, map[string]string{}, map[string]string{}
	fset := token.NewFileSet()
	text := func(e ast.Expr) (value, name string) {
		switch e := e.(type) {
		case *ast.BasicLit:
			value, _ = strconv.Unquote(e.Value)
		case *ast.Ident:
			name = e.Name
		case *ast.SelectorExpr:
			name = e.Sel.Name
		}
		return value, name
	}
	note := func(e ast.Expr) {
		value, name := text(e)
		if at := fset.Position(e.Pos()).String(); value != "" {
			found[value] = at
		} else if name != "" {
			named[name] = at
		}
	}
	eachSourceFile(t, fset, func(file *ast.File) {
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.CallExpr:
				_, name := text(n.Fun)
				if at, ok := codeArgument[name]; ok && len(n.Args) > at+1 && !ofPackage(n.Fun, "fmt") {
					note(n.Args[at])
				}
			case *ast.KeyValueExpr:
				if _, key := text(n.Key); key == "Code" || key == "code" {
					note(n.Value)
				}
			case *ast.ValueSpec:
				for i, v := range n.Values {
					if value, _ := text(v); value != "" && i < len(n.Names) {
						constants[n.Names[i].Name] = value
					}
				}
			}
			return true
		})
	})
	for name, value := range constants {
		isCode := strings.HasPrefix(strings.ToLower(name), "code") && strings.Trim(value, "abcdefghijklmnopqrstuvwxyz._") == ""
		if named[name] != "" && strings.HasSuffix(name, "File") || isCode { // other names are parameters, whose values are found at the call sites
			found[value] = name
		}
	}
	return found
}

// eachSourceFile calls f with each Go file of the product.
func eachSourceFile(t *testing.T, fset *token.FileSet, f func(*ast.File)) {
	t.Helper()
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && slices.Contains([]string{"scripts", "test", "testutil", "servertest", "bin", ".paas", "testdata"}, d.Name()) {
			return filepath.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
		if err == nil {
			f(file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func ofPackage(e ast.Expr, name string) bool {
	s, ok := e.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	x, ok := s.X.(*ast.Ident)
	return ok && x.Name == name
}

func TestEveryCodeHasHelp(t *testing.T) {
	found := codesInSource(t)
	if len(found) < 250 || found["H-timeout"] == "" || found["app_name"] == "" || found["rollout.oom"] == "" {
		t.Fatalf("only %d codes were found", len(found))
	}
	known := map[string]bool{}
	for _, c := range codeNames() {
		if known[c] {
			t.Errorf("%s is explained twice", c)
		}
		known[c] = true
	}
	for _, code := range slices.Sorted(maps.Keys(found)) {
		for word := range strings.FieldsSeq(code) {
			if !known[word] {
				t.Errorf("%s: the code %q has no help: add it to an entry of cli/codes_*.go, with its cause and the way out", found[code], word)
			}
		}
	}
	for k := cluster.Kind(0); !strings.HasPrefix(k.String(), "unknown("); k++ {
		if code := display.ExitCode(cluster.Errorf(k, "x", "x")); codePage(strconv.Itoa(code)) == "" {
			t.Errorf("exit code %d has no help", code)
		}
	}
}

func TestCodePagesNameCommands(t *testing.T) {
	for _, h := range allCodes() {
		namesCommands(t, h.codes, h.why+" "+h.do, span, false)
		if h.why == "" || h.do == "" || strings.Count(h.do, "`")%2 != 0 {
			t.Errorf("%s: the page is not whole", h.codes)
		}
	}
}
