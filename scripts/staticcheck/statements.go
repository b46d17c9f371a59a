package main

import (
	_ "embed"
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/types/typeutil"
)

//go:embed exempt.txt
var exemptList string

// exemptFiles returns the paths in exempt.txt.
func exemptFiles() (paths []string) {
	for line := range strings.Lines(exemptList) {
		if !strings.HasPrefix(line, "#") {
			paths = append(paths, strings.TrimSpace(line))
		}
	}
	return paths
}

// reportHiddenStatements reports statements that a reader would miss, or take for conditional.
func reportHiddenStatements(pass *analysis.Pass) (any, error) {
	exempt := exemptFiles()
	for _, file := range pass.Files {
		name := filepath.ToSlash(pass.Fset.File(file.Pos()).Name())
		if slices.ContainsFunc(exempt, func(path string) bool { return strings.HasSuffix(name, "/"+path) }) {
			continue
		}
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.IfStmt:
				checkInit(pass, node.Init, node.Cond)
			case *ast.SwitchStmt:
				checkInit(pass, node.Init, conditionsOf(node)...)
			case *ast.TypeSwitchStmt:
				checkInit(pass, node.Init, node.Assign)
			case *ast.CallExpr:
				checkOr(pass, node)
			}
		}
	}
	return nil, nil
}

// conditionsOf returns the tag of a switch, or else the expressions of its cases.
func conditionsOf(s *ast.SwitchStmt) (conditions []ast.Node) {
	if s.Tag != nil {
		return []ast.Node{s.Tag}
	}
	for _, clause := range s.Body.List {
		for _, condition := range clause.(*ast.CaseClause).List {
			conditions = append(conditions, condition)
		}
	}
	return conditions
}

// checkInit accepts a declaration, and an assignment whose target one of the conditions reads.
func checkInit(pass *analysis.Pass, init ast.Stmt, conditions ...ast.Node) {
	if init == nil {
		return
	}
	if assignment, ok := init.(*ast.AssignStmt); ok {
		isRead := func(target ast.Expr) bool { return mentions(conditions, types.ExprString(target)) }
		if assignment.Tok == token.DEFINE || slices.ContainsFunc(assignment.Lhs, isRead) {
			return
		}
	}
	pass.Reportf(init.Pos(), "this statement assigns nothing that the condition reads: put it on its own line")
}

func mentions(roots []ast.Node, text string) bool {
	for _, root := range roots {
		for node := range ast.Preorder(root) {
			if expression, ok := node.(ast.Expr); ok && types.ExprString(expression) == text {
				return true
			}
		}
	}
	return false
}

// errorSources only make or read an error, so it does not matter whether they run.
var errorSources = []string{"errors.New", "fmt.Errorf", "context.Cause", "(context.Context).Err"}

// checkOr reports cmp.Or(err, f()), which looks like a short circuit. A list that has only calls is accepted, because
// nothing suggests that one of them is skipped.
func checkOr(pass *analysis.Pass, or *ast.CallExpr) {
	if calleeOf(pass, or) != "cmp.Or" || !returnsError(pass, or) {
		return
	}
	afterValue := false
	for _, argument := range or.Args {
		call, isCall := argument.(*ast.CallExpr)
		if !isCall {
			afterValue = true
		} else if afterValue && returnsError(pass, call) && !slices.Contains(errorSources, calleeOf(pass, call)) {
			pass.Reportf(call.Pos(), "cmp.Or makes this call even after an error: use an if, or call it on its own line")
		}
	}
}

// returnsError reports whether the result is the interface error. A concrete type comes from the constructor of a default.
func returnsError(pass *analysis.Pass, call *ast.CallExpr) bool {
	return types.Identical(pass.TypesInfo.TypeOf(call), types.Universe.Lookup("error").Type())
}

// calleeOf returns the full name of the called function, or "" for a function value or a conversion.
func calleeOf(pass *analysis.Pass, call *ast.CallExpr) string {
	if f, ok := typeutil.Callee(pass.TypesInfo, call).(*types.Func); ok {
		return f.FullName()
	}
	return ""
}
