//go:build docker && languages

package languages

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"paas/builder"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// tested is an app with a test command, whose output must contain want.
type tested struct {
	app
	command string
}

func testedApps(t *testing.T) map[string]tested {
	const goTest = "package main\nimport \"testing\"\nfunc TestIt(t *testing.T) { t.Log(\"tested\") }\n"
	const dotnet = "mcr.microsoft.com/dotnet/sdk:10.0"
	uv := pythonApps(t)["uv"]
	uv.files["pyproject.toml"] = strings.Replace(uv.files["pyproject.toml"], "dependencies = [", "[dependency-groups]\ndev = [", 1)
	uv.want = "hello from a wheel"
	return map[string]tested{
		"node": {app{image: node, prepare: lockNpm, online: true, want: "172800000 test undefined",
			config: map[string]string{"SECRET": "of the app"}, files: map[string]string{
				"a.js": "",
				"package.json": `{"scripts": {"start": "node a.js", "build": "echo $SECRET >built",
					"test": "node -p \"require('ms')('2d') + ' ' + process.env.NODE_ENV + ' ' + (fs.readFileSync('built', 'utf8').trim() || undefined)\""},
					"devDependencies": {"ms": "2.1.3"}}`}}, "npm test"},
		"go": {app{want: "tested", files: map[string]string{"go.mod": "module example.com/x\n\ngo 1.24\n",
			"main.go": goServer("", "1"), "main_test.go": goTest}}, "go test -v -vet=off ."},
		"pip": {app{want: "starlette", files: map[string]string{"requirements.txt": "flask\n", "requirements-dev.txt": "starlette\n",
			"Procfile": "web: true\n", ".python-version": version}}, `python -c "import flask, starlette; print(starlette.__name__)"`},
		"uv": {uv, `uv run --offline python -c "import greeting; print(greeting.text)"`},
		"ruby": {app{image: "ruby:3.4", prepare: lockGems, want: "Sinatra test", files: map[string]string{"config.ru": "",
			"Gemfile": "source \"https://rubygems.org\"\ngem \"puma\"\ngem \"sinatra\", group: :test\n"}},
			`bundle exec ruby -r sinatra/base -e "puts [Sinatra, Sinatra::Base.environment].join(%q( ))"`},
		"php": {app{want: "Tests\\Helper", files: map[string]string{"index.php": "",
			"composer.json":    `{"name": "me/shop", "autoload-dev": {"psr-4": {"Tests\\": "tests/"}}}`,
			"tests/Helper.php": "<?php\nnamespace Tests;\nclass Helper {}\n",
			"check.php":        "<?php\nrequire 'vendor/autoload.php';\necho get_class(new Tests\\Helper);\n"}}, "php check.php"},
		"java": {app{want: "BUILD SUCCESS", files: map[string]string{"pom.xml": pom, "src/main/java/shop/Main.java": javaServer}},
			"mvn -B -o -DskipTests test"},
		"rust": {app{want: "1 passed", files: map[string]string{"Cargo.toml": cargo, "src/main.rs": "fn main() {}\n#[test]\nfn it() {}\n"}},
			"cargo test"},
		"elixir": {app{image: "elixir:1.20", prepare: "HOME=/tmp mix new . --app hello --sup", want: "0 failures"}, "mix test"},
		"deno": {app{want: "1 passed", files: map[string]string{"deno.json": "{}", "main.ts": "", "a_test.ts": "Deno.test('it', () => {});\n"}},
			"env NO_COLOR=1 deno test --no-check"},
		"dotnet": {app{image: dotnet, prepare: "dotnet new web -n Shop -o . --no-restore", want: "Build succeeded",
			files: map[string]string{"nuget.config": "<configuration><packageSources><clear/></packageSources></configuration>"}},
			"dotnet build --no-restore"},
	}
}

// Each language's test image has the source, the tools and the development dependencies, and nothing of the app's config.
func TestDockerTestImages(t *testing.T) {
	b, _ := newBuilder(t)
	for name, a := range testedApps(t) {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"paas.toml": fmt.Sprintf("[test]\ncommand = %q\n", a.command)}
			maps.Copy(files, a.files)
			a.files = files
			result, err := b.Build(t.Context(), builder.Request{App: cluster.AppName("tested-" + name), Dir: a.tree(t),
				Config: a.redacted(), Log: t.Output(), Test: &builder.TestRequest{Local: true}})
			if err != nil {
				t.Fatal(err)
			}
			run := append([]string{"run", "--rm", "--network", "none", result.Test.Image.Digest}, result.Test.Process.Command...)
			if out := fixture.Docker(t, run...); !strings.Contains(out, a.want) {
				t.Errorf("%s printed:\n%s\nwant %q", a.command, out, a.want)
			}
		})
	}
}
