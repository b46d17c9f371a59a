package detect

import (
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

func TestDetect(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		want  Detection
	}{
		"dockerfile first": {map[string]string{"Dockerfile": "FROM x", "go.mod": "module a", "index.html": ""},
			Detection{Method: MethodDockerfile, Reason: "Dockerfile", Dockerfile: "Dockerfile"}},
		"paas.toml over dockerfile": {map[string]string{"Dockerfile": "FROM x", "go.mod": "module a", "paas.toml": "[build]\nmethod = \"go\"\n"},
			Detection{Method: MethodGo, Reason: "paas.toml"}},
		"named dockerfile": {map[string]string{"deploy/Dockerfile": "FROM x", "paas.toml": "[build]\ndockerfile = \"deploy/Dockerfile\"\n"},
			Detection{Method: MethodDockerfile, Reason: "paas.toml", Dockerfile: "deploy/Dockerfile"}},
		"image":            {map[string]string{"paas.toml": "[build]\nimage = \"nginx:1\"\n"}, Detection{Method: MethodImage, Reason: "paas.toml names nginx:1"}},
		"auto":             {map[string]string{"go.mod": "module a", "paas.toml": "[build]\nmethod = \"auto\"\n"}, Detection{Method: MethodGo, Reason: "go.mod"}},
		"go over node":     {map[string]string{"go.mod": "module a", "package.json": "{}"}, Detection{Method: MethodGo, Reason: "go.mod"}},
		"node over python": {map[string]string{"requirements.txt": "", "package.json": "{}"}, Detection{Method: MethodNode, Reason: "package.json"}},
		"node with tools":  {map[string]string{"requirements.txt": "black\n", "gen.py": "", "package.json": `{"scripts": {"start": "node a.js"}}`}, Detection{Method: MethodNode, Reason: "package.json"}},
		"django, assets":   {map[string]string{"requirements.txt": "Django==5\n", "package.json": `{"scripts": {"build": "vite build"}}`}, Detection{Method: MethodPython, Reason: "requirements.txt"}},
		"rails, assets":    {map[string]string{"Gemfile": "", "package.json": `{"scripts": {"build": "esbuild"}}`}, Detection{Method: MethodRuby, Reason: "Gemfile"}},
		"laravel, assets":  {map[string]string{"composer.json": "{}", "artisan": "", "package.json": `{"scripts": {"build": "vite build"}}`}, Detection{Method: MethodPHP, Reason: "composer.json"}},
		"dotnet":           {map[string]string{"Shop.csproj": ""}, Detection{Method: MethodDotnet, Reason: "Shop.csproj"}},
		"tauri":            {map[string]string{"Cargo.toml": "", "src-tauri/tauri.conf.json": "", "package.json": "{}"}, Detection{Method: MethodNode, Reason: "package.json"}},
		"requirements":     {map[string]string{"requirements.txt": "", "index.html": ""}, Detection{Method: MethodPython, Reason: "requirements.txt"}},
		"pyproject":        {map[string]string{"pyproject.toml": ""}, Detection{Method: MethodPython, Reason: "pyproject.toml"}},
		"python Procfile":  {map[string]string{"Procfile": "web: python app.py\n", "app.py": ""}, Detection{Method: MethodPython, Reason: "python in the Procfile"}},
		"site at root":     {map[string]string{"index.html": "", "public/index.html": ""}, Detection{Method: MethodStatic, Reason: "index.html", Dir: "."}},
		"site in public":   {map[string]string{"public/index.html": ""}, Detection{Method: MethodStatic, Reason: "public/index.html", Dir: "public"}},
		"site in _site":    {map[string]string{"_site/index.html": ""}, Detection{Method: MethodStatic, Reason: "_site/index.html", Dir: "_site"}},
		"named site":       {map[string]string{"out/a.txt": "", "index.html": "", "paas.toml": "[build]\nstatic_dir = \"out\"\n"}, Detection{Method: MethodStatic, Reason: "paas.toml", Dir: "out"}},
		"static by name":   {map[string]string{"dist/index.html": "", "package.json": "{}", "paas.toml": "[build]\nmethod = \"static\"\n"}, Detection{Method: MethodStatic, Reason: "paas.toml", Dir: "dist"}},
		"static, no index": {map[string]string{"a.txt": "", "paas.toml": "[build]\nmethod = \"static\"\n"}, Detection{Method: MethodStatic, Reason: "paas.toml", Dir: "."}},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := Detect(fixture.FS(c.files))
			if err != nil {
				t.Fatal(err)
			}
			if got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			if got.Headline() == "" {
				t.Error("no headline")
			}
		})
	}
}

func TestDetectRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		want  []string
	}{
		"nothing known":      {map[string]string{"README.md": "", "main.rs": ""}, []string{"no Dockerfile, index.html, package.json", "README.md, main.rs", "paas.toml"}},
		"python files alone": {map[string]string{"app.py": ""}, []string{"contains app.py", "for a Python app, add requirements.txt"}},
		"another first page": {map[string]string{"home.html": ""}, []string{"name the home page index.html"}},
		"empty tree":         {nil, []string{"empty", "git add"}},
		"missing dockerfile": {map[string]string{"paas.toml": "[build]\ndockerfile = \"x\"\n"}, []string{"x not found in the source tree"}},
		"missing site":       {map[string]string{"paas.toml": "[build]\nstatic_dir = \"x\"\n"}, []string{"directory x not found"}},
		"broken Procfile":    {map[string]string{"Procfile": "", "go.mod": "module a"}, []string{"defines no processes"}},
		"huge Procfile":      {map[string]string{"Procfile": strings.Repeat("#\n", maxSettingsBytes)}, []string{"larger than"}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Detect(fixture.FS(c.files))
			refusal(t, err, c.want...)
		})
	}
}
