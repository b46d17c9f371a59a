// Command staticcheck is a tool for "go vet -vettool" with the analyzers of vet, the default checks of Staticcheck, and
// the checks in statements.go.
//
// Run separately, both would parse and type-check every dependency, and Staticcheck would also compile the tests.
// A comment "//lint:ignore CHECK REASON" suppresses a finding of Staticcheck on the next line.
package main

import (
	"encoding/json"
	"fmt"
	"go/token"
	"log"
	"os"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/suite/vet"
	"golang.org/x/tools/go/analysis/unitchecker"
	"honnef.co/go/tools/simple"
	"honnef.co/go/tools/staticcheck"
	"honnef.co/go/tools/stylecheck"
	"honnef.co/go/tools/unused"
)

func main() {
	analyzers := append(slices.Clone(vet.Suite), &analysis.Analyzer{
		Name: "unused", Doc: "report unused code", Run: reportUnused,
		Requires: []*analysis.Analyzer{unused.Analyzer.Analyzer},
	}, &analysis.Analyzer{
		Name: "statements", Doc: "report statements that hide in a condition or in cmp.Or", Run: reportHiddenStatements,
	})
	for _, check := range slices.Concat(simple.Analyzers, staticcheck.Analyzers, stylecheck.Analyzers) {
		if !check.Doc.NonDefault {
			analyzers = append(analyzers, honorIgnores(check.Analyzer))
		}
	}
	if path := os.Args[len(os.Args)-1]; strings.HasSuffix(path, ".cfg") {
		config, err := readConfig(path)
		if err != nil {
			log.Fatal(err)
		}
		// For a dependency, Main would also run each analyzer that reads facts, and discard its findings.
		if config.VetxOnly {
			unitchecker.Run(path, appendFactProducers(nil, analyzers)) // exits
		}
	}
	unitchecker.Main(analyzers...)
}

// honorIgnores makes a check omit the findings that a comment suppresses, which Staticcheck leaves to its driver.
func honorIgnores(check *analysis.Analyzer) *analysis.Analyzer {
	run := check.Run
	check.Run = func(pass *analysis.Pass) (any, error) {
		report := pass.Report
		pass.Report = func(d analysis.Diagnostic) {
			if !isIgnored(pass, d.Pos) {
				report(d)
			}
		}
		return run(pass)
	}
	return check
}

func isIgnored(pass *analysis.Pass, finding token.Pos) bool {
	for _, file := range pass.Files {
		if finding < file.FileStart || finding > file.FileEnd {
			continue
		}
		for _, group := range file.Comments {
			last := group.List[len(group.List)-1]
			if strings.HasPrefix(last.Text, "//lint:ignore "+pass.Analyzer.Name+" ") &&
				pass.Fset.Position(last.Pos()).Line+1 == pass.Fset.Position(finding).Line {
				return true
			}
		}
	}
	return false
}

func readConfig(path string) (config unitchecker.Config, err error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return config, err
	}
	if err := json.Unmarshal(data, &config); err != nil {
		return config, fmt.Errorf("parse %s: %w", path, err)
	}
	return config, nil
}

// appendFactProducers appends the analyzers that export facts, including those that are only prerequisites.
func appendFactProducers(found, analyzers []*analysis.Analyzer) []*analysis.Analyzer {
	for _, a := range analyzers {
		if len(a.FactTypes) > 0 && !slices.Contains(found, a) {
			found = append(found, a)
		}
		found = appendFactProducers(found, a.Requires)
	}
	return found
}

// reportUnused reports the result of U1000, which leaves that to its driver.
func reportUnused(pass *analysis.Pass) (any, error) {
	for _, object := range pass.ResultOf[unused.Analyzer.Analyzer].(unused.Result).Unused {
		for _, syntax := range pass.Files {
			if file := pass.Fset.File(syntax.Pos()); file.Name() == object.Position.Filename {
				pass.Reportf(file.Pos(object.Position.Offset), "%s %s is unused", object.Kind, object.Name)
			}
		}
	}
	return nil, nil
}
