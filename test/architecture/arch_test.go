package architecture

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// The rules of CONTRIBUTING.md that a machine can check. Every message says
// what to do about it. An exception needs a reason in one of the tables below.

// imports is who may import whom inside the house; a folder below another obeys
// its top folder's row, and each folder of internal has its own.
// "*" is everything. Every package may import wait.
var imports = map[string][]string{
	"":           {"cli"},
	"cluster":    {},
	"wait":       {},
	"atomicfile": {},
	"docs":       {},
	"identity":   {"cluster", "atomicfile"},
	"docker":     {"cluster"},
	"store":      {"cluster", "identity"},
	"scheduler":  {"cluster", "identity"},
	"issuance":   {"cluster"},
	"services":   {"cluster"},
	"builder":    {"cluster", "identity", "docker", "atomicfile"},
	"router":     {"cluster", "identity", "issuance", "atomicfile"},
	"api":        {"cluster", "identity"},
	"telemetry":  {"cluster", "atomicfile"},
	"project":    {"api", "builder", "cluster", "services"},
	"ui":         {"api", "builder", "cluster", "identity", "services", "project", "docs"},
	"server":     {"ui", "project", "api", "store", "scheduler", "builder", "telemetry", "cluster", "identity", "issuance", "services", "atomicfile"},
	"agent":      {"api", "router", "cluster", "identity", "docker", "atomicfile"},
	"cli":        {"*"},
	"scripts":    {"*"},
	"test":       {"*"},
	"testutil":   {"*"},
}

// modules is which third-party modules the pure packages may use; a package
// without a row is free.
var modules = map[string][]string{
	"cluster":   {},
	"identity":  {"golang.org/x/crypto/", "golang.org/x/mod/semver"},
	"issuance":  {"golang.org/x/net/", "github.com/miekg/dns"},
	"scheduler": {},
}

// edges is where a side effect lives: nobody else may import the module.
var edges = map[string][]string{
	"github.com/docker/docker":        {"docker", "agent", "builder", "cli"},
	"github.com/moby/buildkit":        {"builder"},
	"github.com/hashicorp/raft":       {"store"},
	"go.etcd.io/bbolt":                {"store", "agent"},
	"github.com/caddyserver":          {"router"},
	"github.com/compose-spec":         {"project"},
	"github.com/quic-go":              {"router"},
	"github.com/modelcontextprotocol": {"cli"},
	"github.com/urfave/cli":           {"cli"},
	"github.com/danielgtaylor/huma":   {"api"},
	"github.com/minio":                {"server"},
	"github.com/go-webauthn":          {"server"},
	"github.com/labstack/echo":        {"api"},
	"github.com/distribution":         {"builder"},
	"github.com/prometheus":           {"telemetry", "agent"},
	"github.com/wneessen/go-mail":     {"server"},
	"github.com/libdns":               {"server"},
	"github.com/VictoriaMetrics":      {"telemetry"},
	"github.com/coreos/go-oidc":       {"server"},
	"golang.org/x/oauth2":             {"server"},
}

const maxInterfaceMethods = 6

// variables may be package-level although they are none of the kinds that
// constantValue knows, "folder.name": reason.
var variables = map[string]string{
	"internal/wait.phase":        "set once by main before any loop starts; all loops of a process must share it to wake together",
	"router/socket.sparePorts":   "a setting of the kernel, read once",
	"services.recipes":           "the embedded files, read once",
	"api/mesh.encMode":           "an immutable CBOR mode; making one per message costs more than the message",
	"api/mesh.decMode":           "an immutable CBOR mode; making one per message costs more than the message",
	"store/codec.encoding":       "an immutable CBOR mode: one encoding for log, snapshot and backup",
	"store/command.commandTypes": "the inverse of the registry, computed once and never written",
	"store/codec.decoding":       "an immutable CBOR mode: one encoding for log, snapshot and backup",
	"cli.releaseKey":             "set by the linker (scripts/release)",
	"cli.releaseURL":             "set by the linker (scripts/release)",
	"cli.version":                "set by the linker (Makefile)",
	"router/wire.classes":        "a table of all bytes, computed once and never written",
	"telemetry/quiet.set":        "it has to be computed while packages are loaded: that is what the package is for",
	"server/servertest.memory":   "the network of the running bubble; only one bubble runs at a time",
	"server/data/archive.diskOf": "only TestMain sets it, so that no test depends on the free space of its machine",
	"server/auth.dummyToken":     "compared with when a token is unknown, never handed out",
}

// bannedNames are drawers, not subjects.
var bannedNames = []string{"util", "utils", "common", "helper", "helpers", "types", "internal", "pkg", "misc", "base"}

// undocumentedMethods have their contract in the standard library.
var undocumentedMethods = []string{"String", "Error", "Unwrap", "MarshalText", "UnmarshalText", "MarshalJSON",
	"UnmarshalJSON", "MarshalCBOR", "UnmarshalCBOR", "LogValue", "GoString", "Format", "Read", "Write", "Close", "ServeHTTP"}

// moduleDir is the directory of the module.
const moduleDir = "../.."

// source is one parsed Go file.
type source struct {
	path string // "store/apply.go"
	top  string // "store"; "" for the root
	dir  string // "store", "store/raftlog", "."
	test bool
	fset *token.FileSet
	file *ast.File
}

// tree returns every Go file of the module. Tests share the files and change none.
func tree(t *testing.T) []*source {
	t.Helper()
	all, err := parseTree()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Clone(all)
}

var parseTree = sync.OnceValues(func() ([]*source, error) {
	var out []*source
	err := fs.WalkDir(os.DirFS(moduleDir), ".", func(p string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir():
			return skipDir(p, d.Name())
		case !strings.HasSuffix(p, ".go"):
			return nil
		}
		s, err := parse(filepath.ToSlash(p))
		if err == nil {
			out = append(out, s)
		}
		return err
	})
	return out, err
})

// skipDir leaves out what is not this module's source.
func skipDir(p, name string) error {
	if p == "." {
		return nil
	}
	if _, err := os.Stat(filepath.Join(moduleDir, p, "go.mod")); err == nil || name == "testdata" || name == "bin" || name == "node_modules" || strings.HasPrefix(name, ".") {
		return filepath.SkipDir
	}
	return nil
}

func parse(p string) (*source, error) {
	text, err := os.ReadFile(filepath.Join(moduleDir, p))
	if err != nil {
		return nil, err
	}
	s := &source{path: p, dir: path.Dir(p), test: strings.HasSuffix(p, "_test.go"), fset: token.NewFileSet()}
	if top, _, below := strings.Cut(strings.TrimPrefix(p, "internal/"), "/"); below {
		s.top = top
	}
	s.file, err = parser.ParseFile(s.fset, p, text, parser.ParseComments|parser.SkipObjectResolution)
	return s, err
}

// code is the tree without tests and generated files.
func code(t *testing.T) []*source {
	t.Helper()
	return slices.DeleteFunc(tree(t), func(s *source) bool { return s.test || ast.IsGenerated(s.file) })
}

// tool reports whether s only builds or tests the product.
func (s *source) tool() bool {
	return s.top == "scripts" || s.top == "test" || s.top == "testutil" || s.dir == "server/servertest"
}

func (s *source) at(n ast.Node) string {
	return fmt.Sprintf("%s:%d", s.path, s.fset.Position(n.Pos()).Line)
}

func (s *source) imports(prefix string) bool {
	return slices.ContainsFunc(s.file.Imports, func(i *ast.ImportSpec) bool { return within(importPath(i), prefix) })
}

func importPath(i *ast.ImportSpec) string {
	p, _ := strconv.Unquote(i.Path.Value)
	return p
}

// within reports whether import path p is module or lies below it.
func within(p, module string) bool {
	module = strings.TrimSuffix(module, "/")
	return p == module || strings.HasPrefix(p, module+"/")
}

func TestImportsPointOneWay(t *testing.T) {
	for _, s := range code(t) {
		allowed, known := imports[s.top]
		if !known {
			t.Errorf("%s: folder %s has no row in the import table: say in CONTRIBUTING.md's layout what it owns, and in docs/architecture.md if data flows through it, then add the row", s.path, s.top)
			continue
		}
		for _, i := range s.file.Imports {
			p := importPath(i)
			if strings.HasSuffix(s.dir, "test") && within(p, "paas/internal/testutil") {
				continue // a package that only tests import
			}
			if inner, ours := strings.CutPrefix(p, "paas/"); ours {
				to, _, _ := strings.Cut(strings.TrimPrefix(inner, "internal/"), "/")
				if to != s.top && to != "wait" && !slices.Contains(allowed, to) && !slices.Contains(allowed, "*") {
					t.Errorf("%s: %s may not import %s: declare the interface you need where you call it, and let %s be handed in from above", s.at(i), s.top, p, to)
				}
				continue
			}
			checkModule(t, s, i, p)
		}
	}
}

func checkModule(t *testing.T, s *source, i *ast.ImportSpec, p string) {
	t.Helper()
	if host, _, _ := strings.Cut(p, "/"); !strings.Contains(host, ".") {
		return // the standard library
	}
	if allowed, pure := modules[s.top]; pure && !slices.ContainsFunc(allowed, func(m string) bool { return within(p, m) }) {
		t.Errorf("%s: %s may not use %s: keep the package pure and do this at the edge", s.at(i), s.top, p)
	}
	for module, where := range edges {
		if within(p, module) && !slices.Contains(where, s.top) && !s.tool() {
			t.Errorf("%s: %s belongs to %s: go through that package", s.at(i), p, strings.Join(where, ", "))
		}
	}
}

func TestPackagesAreNamedForASubject(t *testing.T) {
	for _, s := range tree(t) {
		for _, part := range strings.Split(strings.TrimPrefix(s.dir, "internal/"), "/") {
			if slices.Contains(bannedNames, part) {
				t.Errorf("%s: folder %s is a drawer: name it for its subject, or write the three lines in place", s.path, part)
			}
		}
		if name := strings.TrimSuffix(s.file.Name.Name, "_test"); slices.Contains(bannedNames, name) {
			t.Errorf("%s: package %s is a drawer: name it for its subject", s.path, name)
		}
	}
}

func TestPackagesSayWhatTheyOwn(t *testing.T) {
	docs := map[string]bool{}
	for _, s := range code(t) {
		if s.file.Doc != nil && (path.Base(s.path) == "doc.go" || s.file.Name.Name == "main") {
			docs[s.dir] = true
		} else if !docs[s.dir] {
			docs[s.dir] = false
		}
	}
	for dir, ok := range docs {
		if !ok {
			t.Errorf("%s: no package comment in doc.go: say what the package owns, what it never does, its invariants", dir)
		}
	}
}

func TestExportedNamesAreDocumented(t *testing.T) {
	inInterface := interfaceMethods(t)
	for _, s := range code(t) {
		for _, d := range s.file.Decls {
			switch d := d.(type) {
			case *ast.FuncDecl:
				if d.Name.IsExported() && d.Doc == nil && !excused(d) && (d.Recv == nil || !inInterface[d.Name.Name]) {
					t.Errorf("%s: %s has no comment: write its contract (units, zero value, errors), not its name again", s.at(d), d.Name)
				}
			case *ast.GenDecl:
				checkSpecs(t, s, d)
			}
		}
	}
}

// interfaceMethods returns the names of the methods that the module's interfaces declare. The interface holds their
// contract, so an implementation needs no comment that only names it.
func interfaceMethods(t *testing.T) map[string]bool {
	names := map[string]bool{}
	for _, s := range code(t) {
		ast.Inspect(s.file, func(n ast.Node) bool {
			if i, ok := n.(*ast.InterfaceType); ok {
				for _, m := range i.Methods.List {
					for _, name := range m.Names {
						names[name.Name] = true
					}
				}
			}
			return true
		})
	}
	return names
}

// excused reports whether a method needs no comment: its type is not exported,
// or everybody knows it.
func excused(d *ast.FuncDecl) bool {
	return d.Recv != nil && (!ast.IsExported(receiver(d)) || slices.Contains(undocumentedMethods, d.Name.Name))
}

func receiver(d *ast.FuncDecl) string {
	if d.Recv == nil {
		return ""
	}
	x := d.Recv.List[0].Type
	for {
		switch v := x.(type) {
		case *ast.StarExpr:
			x = v.X
		case *ast.IndexExpr:
			x = v.X
		case *ast.IndexListExpr:
			x = v.X
		case *ast.Ident:
			return v.Name
		default:
			return ""
		}
	}
}

func checkSpecs(t *testing.T, s *source, d *ast.GenDecl) {
	t.Helper()
	for _, spec := range d.Specs {
		switch x := spec.(type) {
		case *ast.TypeSpec:
			if x.Name.IsExported() && x.Doc == nil && d.Doc == nil && x.Comment == nil {
				t.Errorf("%s: type %s has no comment: say what it means", s.at(x), x.Name)
			}
		case *ast.ValueSpec:
			// One comment on a block of constants speaks for all of them, and for a
			// block of an enum the type's own does.
			if d.Doc == nil && x.Doc == nil && x.Comment == nil && x.Names[0].IsExported() && d.Lparen == token.NoPos {
				t.Errorf("%s: %s has no comment: say what it is, and where a number comes from", s.at(x), x.Names[0])
			}
		}
	}
}

func TestInterfacesStaySmall(t *testing.T) {
	for _, s := range code(t) {
		ast.Inspect(s.file, func(n ast.Node) bool {
			spec, ok := n.(*ast.TypeSpec)
			if !ok {
				return true
			}
			i, ok := spec.Type.(*ast.InterfaceType)
			if ok && i.Methods.NumFields() > maxInterfaceMethods {
				t.Errorf("%s: interface %s has %d methods, the limit is %d: declare what one caller needs next to it", s.at(spec), spec.Name, i.Methods.NumFields(), maxInterfaceMethods)
			}
			return true
		})
	}
}

// calls yields each call of a package's function, as written: "time.Now".
func (s *source) calls(each func(call *ast.CallExpr, name string)) {
	ast.Inspect(s.file, func(n ast.Node) bool {
		if c, ok := n.(*ast.CallExpr); ok {
			if sel, ok := c.Fun.(*ast.SelectorExpr); ok {
				if x, ok := sel.X.(*ast.Ident); ok {
					each(c, x.Name+"."+sel.Sel.Name)
				}
			}
		}
		return true
	})
}

// applies reports whether s is part of the store's apply path: it has an apply
// method, or works on drafts and states for those that do. What it reads has to be
// the same on every server.
func (s *source) applies() bool {
	return s.top == "store" && slices.ContainsFunc(s.file.Decls, func(d ast.Decl) bool {
		f, ok := d.(*ast.FuncDecl)
		return ok && (f.Recv != nil && strings.EqualFold(f.Name.Name, "apply") || takesState(f))
	})
}

func takesState(f *ast.FuncDecl) bool {
	return slices.ContainsFunc(f.Type.Params.List, func(p *ast.Field) bool {
		star, ok := p.Type.(*ast.StarExpr)
		if !ok {
			return false
		}
		sel, ok := star.X.(*ast.SelectorExpr)
		return ok && (sel.Sel.Name == "Draft" || sel.Sel.Name == "State")
	})
}

// snapshotMethods are the half of the FSM that does I/O and changes nothing.
var snapshotMethods = []string{"Snapshot", "Restore", "Persist", "Release"}

func checkClock(t *testing.T, s *source, d ast.Decl) {
	t.Helper()
	ast.Inspect(d, func(n ast.Node) bool {
		sel, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		if x, ok := sel.X.(*ast.Ident); ok && x.Name == "time" && slices.Contains(clocks, sel.Sel.Name) {
			t.Errorf("%s: time.%s in a decision: take the time as a parameter or a field of the command", s.at(sel), sel.Sel.Name)
		}
		return true
	})
}

var clocks = []string{"Now", "Since", "Until", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick", "Sleep"}

func TestDecisionsReadNoClockAndNoDice(t *testing.T) {
	for _, s := range code(t) {
		if s.top != "scheduler" && s.top != "cluster" && !s.applies() {
			continue
		}
		for _, d := range s.file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && s.top == "store" && slices.Contains(snapshotMethods, f.Name.Name) {
				continue
			}
			checkClock(t, s, d)
		}
		for _, dice := range []string{"math/rand", "math/rand/v2", "crypto/rand"} {
			if s.imports(dice) {
				t.Errorf("%s: %s in a decision: let the proposer stamp what is random", s.path, dice)
			}
		}
	}
}

func TestTestsDoNotSleep(t *testing.T) {
	for _, s := range tree(t) {
		if !s.test || s.imports("testing/synctest") {
			continue // in a bubble time is fake, and sleeping costs nothing
		}
		s.calls(func(c *ast.CallExpr, name string) {
			if name == "time.Sleep" {
				t.Errorf("%s: time.Sleep in a test: await a condition with a deadline, or use testing/synctest", s.at(c))
			}
		})
	}
}

var shellNames = []string{"sh", "bash", "dash", "/bin/sh", "/bin/bash", "/usr/bin/bash", "/usr/bin/env"}

func TestNothingReachesAShell(t *testing.T) {
	for _, s := range code(t) {
		s.calls(func(c *ast.CallExpr, name string) {
			if name != "exec.Command" && name != "exec.CommandContext" {
				return
			}
			if s.path == "cli/ssh/client.go" { // SSH has no argument arrays, so its callers write and quote command lines
				return
			}
			for _, a := range c.Args {
				if lit, ok := a.(*ast.BasicLit); ok {
					if text, err := strconv.Unquote(lit.Value); err == nil && slices.Contains(shellNames, text) {
						t.Errorf("%s: runs %s: run the program itself with an argument array", s.at(c), text)
					}
				}
			}
		})
	}
}

// programs is who may start others, and what.
var programs = map[string]string{
	"internal/testutil/browser/network_linux.go": "Chromium, through a copy of the test program",
	"internal/testutil/browser/browser.go":       "nothing: it only looks for the headless shell",
	"internal/testutil/browser/network_other.go": "nothing: it only takes the command",
	"agent/carrier/client.go":                    "this program, as the carrier of links",
	"agent/engine/firewall_ipv6.go":              "ip6tables, with fixed arguments",
	"agent/engine/firewall_shortcuts.go":         "iptables, for one rule in the chain that Docker leaves to its users",
	"agent/floating/host.go":                     "the hook that root has named, with an IP address",
	"cli/host/entry.go":                          "nothing; it checks that the hook is a program",
	"agent/hostfirewall/detect.go":               "the tools of firewalls, to list their rules",
	"server/git/githost/git.go":                  "git's own http-backend",
	"server/git/program.go":                      "git, on repositories of ours",
	"builder/cgroup/slice.go":                    "systemctl, for the slice of build steps",
	"telemetry/process.go":                       "paas itself, as the process that keeps measurements",
	"cli/command/git.go":                         "git, in the caller's work tree",
	"cli/host/detach.go":                         "paas itself, in the background",
	"cli/command/browser.go":                     "the browser",
	"scripts/crosscheck/main.go":                 "go list",
	"scripts/release/compile.go":                 "go, git, ssh-keygen, nFPM, and paas for its man pages",
	"agent/upgrade/stage.go":                     "a new paas binary, for its version",
	"cli/host/restart.go":                        "this program, as the watchdog of an upgrade",
	"cli/service/system.go":                      "systemctl, journalctl, the package manager and the firewall's tool",
	"cli/dist/clone.go":                          "make and go, in the clone that this program was built from",
	"cli/oneoff/local.go":                        "the command that the user has typed after paas local",
	"cli/storage/services_pull_clients.go":       "psql, mysql or mariadb, for a database on the user's machine",
	"cli/ssh/client.go":                          "ssh, or sh for the commands that it would run on this host",
	"cli/importer/engine.go":                     "docker, to read the local engine",
	"cli/importer/heroku.go":                     "heroku, for its token",
	"cli/deploy/archive.go":                      "docker save, for an image of the local engine",
	"test/peers/load.go":                         "h2load, on the proxies that are measured",
	"test/peers/proxies.go":                      "other proxies, to be measured",
	"internal/testutil/fixture/programs.go":      "the programs that tests name",
	"internal/testutil/gitea/server.go":          "Gitea, for tests",
	"server/servertest/git.go":                   "git, as the client of tests",
	"server/git/forge/forgetest/repo.go":         "git, on the repositories of tests",
}

func TestOnlyAFewFilesStartPrograms(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range code(t) {
		for _, i := range s.file.Imports {
			if i.Path.Value != `"os/exec"` {
				continue
			}
			seen[s.path] = true
			if _, ok := programs[s.path]; !ok {
				t.Errorf("%s: imports os/exec: have a file in programs do it, or say there what it starts", s.path)
			}
		}
	}
	for name := range programs {
		if !seen[name] {
			t.Errorf("programs: %s starts none any more: remove its row", name)
		}
	}
}

var globalOutput = regexp.MustCompile(`^(log\.(Print|Fatal|Panic)(f|ln)?|fmt\.Print(f|ln)?|slog\.(Debug|Info|Warn|Error|Log|Default)(Context)?)$`)

func TestOnlyTheCLISpeaksToTheTerminal(t *testing.T) {
	for _, s := range code(t) {
		if s.top == "cli" || s.file.Name.Name == "main" || s.tool() {
			continue
		}
		s.calls(func(c *ast.CallExpr, name string) {
			if globalOutput.MatchString(name) && s.imports(strings.Replace(strings.SplitN(name, ".", 2)[0], "slog", "log/slog", 1)) {
				t.Errorf("%s: %s below cli: log through the Logger of your Config, or write to the writer you were given", s.at(c), name)
			}
			if name == "os.Exit" {
				t.Errorf("%s: os.Exit below cli: return the error", s.at(c))
			}
		})
	}
}

func TestErrorsSayWhatWeWereDoing(t *testing.T) {
	for _, s := range code(t) {
		s.calls(func(c *ast.CallExpr, name string) {
			if (name != "fmt.Errorf" && name != "errors.New") || len(c.Args) == 0 {
				return
			}
			if lit, ok := c.Args[0].(*ast.BasicLit); ok && strings.Contains(strings.ToLower(lit.Value), "failed to") {
				t.Errorf(`%s: "failed to" in an error: name the action in the imperative ("start container a1b2: %%w")`, s.at(c))
			}
		})
	}
}

func TestNothingHappensBeforeMain(t *testing.T) {
	for _, s := range code(t) {
		for _, d := range s.file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name == "init" {
				t.Errorf("%s: init function: do it in New, or compute it where it is used", s.at(f))
			}
		}
	}
}

func TestRaftStaysAtTheVersionThatBuilds(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(moduleDir, "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	if !regexp.MustCompile(`(?m)^\s*(require )?github\.com/hashicorp/raft v1\.7\.3$`).Match(text) {
		t.Error("go.mod: github.com/hashicorp/raft must be v1.7.3: v1.8.0 needs a go-metrics that raft-boltdb/v2 v2.3.1 cannot be built with")
	}
}
