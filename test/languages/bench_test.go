//go:build docker && languages && bench

package languages

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/builder"
	"paas/cluster"
	"paas/identity"
	"paas/internal/testutil/fixture"
)

const (
	rebuilds = 5
	// allowance is the time that a rebuild may take beyond the language's own tools.
	allowance = 3 * time.Second
)

// benchCase is one app, built in three ways.
type benchCase struct {
	name           string
	app            app
	file, line     string // each round appends the line, with a new text in it
	manifest       string
	install, build string // the language's own commands
	dockerfile     string // CACHE stands for the beginning of a cache mount
}

func benchCases(t *testing.T) []benchCase {
	const packages = "FROM node:26 AS build\nWORKDIR /app\nCOPY package*.json ./\nRUN CACHE/root/.npm npm ci\nCOPY . .\n"
	const logs = "console.log('%s')\n"
	const express = "require('express')().get('/', (q, s) => s.end('hello')).listen(process.env.PORT)\n"
	apps := onNewNode(map[string]app{
		"express": {prepare: lockNpm, want: "hello",
			files: map[string]string{"package.json": `{"dependencies": {"express": "5", "pg": "8"}}`, "index.js": express}},
		"typescript": {prepare: lockNpm, want: "hello", files: map[string]string{"index.ts": express, "package.json": `{"dependencies": {"express": "5", "pg": "8"},
			"scripts": {"build": "tsc index.ts --skipLibCheck --outDir dist", "start": "node dist/index.js"}, "devDependencies": {"typescript": "5", "@types/node": "22"}}`}},
		"vite": {prepare: "npm create --yes vite@7 site -- --template react" + fromSite + " && " + lockNpm,
			want: "/assets/index-"},
	})
	return []benchCase{
		{"Go", app{image: "golang:1-trixie", want: "hello 1",
			files: map[string]string{"go.mod": "module x\n\ngo 1.24\n", "main.go": goServer("", "1")}},
			"main.go", "func init() { println(%q) }\n", "go.mod", "true", "go build -trimpath -ldflags='-s -w' -o /x .",
			"FROM golang:1-trixie AS build\nWORKDIR /src\nCOPY . .\nRUN CACHE/root/.cache/go-build go build -trimpath -ldflags='-s -w' -o /x .\nFROM scratch\nCOPY --from=build /x /x\n"},
		{"Express", apps["express"], "index.js", logs, "package.json", "npm ci", "", packages},
		{"TypeScript", apps["typescript"], "index.ts", logs, "package.json", "npm ci", "npm run build",
			packages + "RUN npm run build\nFROM node:26\nWORKDIR /app\nCOPY package*.json ./\nRUN CACHE/root/.npm npm ci --omit=dev\nCOPY --from=build /app/dist dist\n"},
		{"Vite", apps["vite"], "src/main.jsx", logs, "package.json", "npm ci", "npm run build",
			packages + "RUN npm run build\nFROM busybox\nCOPY --from=build /app/dist /site\n"},
		{"Python", app{image: "python:3.99", want: "hello",
			files: map[string]string{"runtime.txt": "3.99", "main.py": pythonServer,
				"requirements.txt": "-i " + pythonIndex(t) + "\ngreeting\n"}},
			"main.py", "print(%q)\n", "requirements.txt",
			"python3 -m venv /venv && /venv/bin/pip install -r requirements.txt", "",
			"FROM python:3.99\nWORKDIR /app\nCOPY requirements.txt .\nRUN CACHE/root/.cache/pip pip install -r requirements.txt\nCOPY . .\n"},
	}
}

// TestBenchBuild prints its results as rows of a table. PAAS_BENCH_DOCKER names a docker
// command that builds with BuildKit, if the one on the path cannot.
func TestBenchBuild(t *testing.T) {
	b, id := newBuilder(t)
	for _, c := range benchCases(t) {
		t.Run(c.name, func(t *testing.T) {
			dir := c.app.tree(t)
			// Blanks that no earlier run wrote keep the install out of the engine's cache.
			appendTo(t, dir, c.manifest, strings.NewReplacer("0", " ", "1", "\n").Replace(fmt.Sprintf("%b", time.Now().Unix())))
			var result *builder.Result
			ways := []func(){c.ownTools(t, dir), c.byHand(t, dir), func() {
				var log bytes.Buffer
				var err error
				if result, err = b.Build(t.Context(),
					builder.Request{App: cluster.AppName("shop-" + strings.ToLower(c.name)), Dir: dir, Log: &log}); err != nil {
					t.Fatal(err, log.String())
				}
				t.Log(result.Phases)
			}}
			took := make([][]time.Duration, len(ways))
			var stored time.Duration
			for range 1 + rebuilds {
				appendTo(t, dir, c.file, fmt.Sprintf(c.line, identity.NewID()))
				for i, way := range ways {
					began := time.Now()
					way()
					took[i] = append(took[i], time.Since(began))
				}
				stored = cmp.Or(stored, result.Phases["push"])
			}
			c.app.checkResponse(t, b, id, result)
			median := func(way int) float64 { return slices.Sorted(slices.Values(took[way][1:]))[rebuilds/2].Seconds() }
			fmt.Printf("| %s | %.1f | %.1f | %.1f + %.1f | %.1f | %.1f | %.1f |\n", c.name,
				took[0][0].Seconds(), took[1][0].Seconds(), (took[2][0] - stored).Seconds(), stored.Seconds(), median(0),
				median(1), median(2))
			if more := median(2) - median(0); more > allowance.Seconds() {
				t.Errorf("a rebuild takes %.1f s more than the language's own tools; the limit is %v", more, allowance)
			}
		})
	}
}

// ownTools builds in a long-running container, as on the author's machine. It installs dependencies once.
func (c benchCase) ownTools(t *testing.T, dir string) func() {
	name := fixture.Docker(t, "run", "-d", "--network", "host", "-v", dir+":/source:ro", "-w", "/work", c.app.image, "sleep", "3600")
	t.Cleanup(func() { fixture.Docker(t, "rm", "-f", name) })
	script := c.install + "\n" + c.build
	return func() {
		if script != "" {
			fixture.Docker(t, "exec", name, "sh", "-ec", "cp -Ru /source/. .\n"+script)
		}
		script = c.build
	}
}

// byHand runs docker build on the case's own Dockerfile.
func (c benchCase) byHand(t *testing.T, dir string) func() {
	text := strings.ReplaceAll(c.dockerfile, "CACHE", "--mount=type=cache,id="+identity.NewID()+",target=")
	return func() {
		tag := "paas-test/bench:" + identity.NewID()
		cmd := exec.Command(cmp.Or(os.Getenv("PAAS_BENCH_DOCKER"), "docker"), "build", "--network", "host", "-t", tag,
			"-f", "-", dir)
		cmd.Env, cmd.Stdin = append(os.Environ(), "DOCKER_BUILDKIT=1"), strings.NewReader(text)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("docker build: %v\n%s\nPAAS_BENCH_DOCKER names another docker command", err, out)
		}
		t.Cleanup(func() { fixture.Docker(t, "rmi", tag) })
	}
}

func appendTo(t *testing.T, dir, name, text string) {
	t.Helper()
	file := filepath.Join(dir, name)
	old, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, append(old, text...), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}
