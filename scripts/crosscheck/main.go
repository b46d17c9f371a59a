// Command crosscheck type-checks the product for the platforms in its arguments, such as windows/amd64.
//
// "go vet" would compile every dependency for each platform, which takes minutes. This reads only their declarations.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

func main() {
	sources := sourceCache{token.NewFileSet(), map[string]*ast.File{}}
	for _, target := range os.Args[1:] {
		if err := check(target, sources); err != nil {
			fmt.Fprintf(os.Stderr, "%s:\n%v\n", target, err)
			os.Exit(1)
		}
	}
}

// listed is a package in the output of "go list".
type listed struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	Module          *struct{ Main bool }
}

type importer func(path string) (*types.Package, error)

func (i importer) Import(path string) (*types.Package, error) { return i(path) }

// sourceCache parses each file once, because the platforms share most of them.
type sourceCache struct {
	fset  *token.FileSet
	files map[string]*ast.File
}

func (c sourceCache) parse(path string) (f *ast.File, err error) {
	if f = c.files[path]; f == nil {
		f, err = parser.ParseFile(c.fset, path, nil, parser.SkipObjectResolution)
		c.files[path] = f
	}
	return f, err
}

func check(target string, sources sourceCache) error {
	goos, goarch, _ := strings.Cut(target, "/")
	list := exec.Command("go", "list", "-deps", "-json=ImportPath,Dir,GoFiles,ImportMap,Module", ".")
	list.Env, list.Stderr = append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0"), os.Stderr
	out, err := list.Output()
	if err != nil {
		return fmt.Errorf("list packages: %w", err)
	}
	checked := map[string]*types.Package{"unsafe": types.Unsafe}
	var errs []error
	for packages := json.NewDecoder(bytes.NewReader(out)); packages.More(); { // dependencies come first
		var p listed
		if err := packages.Decode(&p); err != nil {
			return fmt.Errorf("list packages: %w", err)
		}
		if p.ImportPath == "unsafe" {
			continue
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			f, err := sources.parse(filepath.Join(p.Dir, name))
			if err != nil {
				return err
			}
			files = append(files, f)
		}
		config := types.Config{
			Sizes: types.SizesFor("gc", goarch), IgnoreFuncBodies: p.Module == nil || !p.Module.Main,
			Error: func(err error) { errs = append(errs, err) },
			Importer: importer(func(path string) (*types.Package, error) {
				if vendored, ok := p.ImportMap[path]; ok {
					path = vendored
				}
				return checked[path], nil
			}),
		}
		checked[p.ImportPath], _ = config.Check(p.ImportPath, sources.fset, files, nil) // Error has seen the errors
	}
	return errors.Join(errs...)
}
