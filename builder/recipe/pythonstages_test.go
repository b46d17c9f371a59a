package recipe

import (
	"maps"
	"strings"
	"testing"

	"paas/cluster"
)

func requiring(requirements string) tree {
	return tree{"requirements.txt": requirements, "Procfile": "web: python app.py"}
}

func TestUVInstallsOnlyWhatItTreatsLikePip(t *testing.T) {
	const uv = "/uv/bin/uv pip install"
	checkPlansWith(t, cluster.NewAppSettings(), map[string]planned{
		"names":               {requiring("flask>=3 # web\r\nuvicorn[standard]==0.30.0 ; python_version > '3.8'\n"), []string{uv, "; " + pipInstall}},
		"hashes":              {requiring("six==1.16.0 \\\n    --hash=sha256:00\n"), []string{"!/uv"}},
		"file":                {requiring("pkg-1.0-py3-none-any.whl\n"), []string{"!/uv"}},
		"a freeze of Windows": {requiring("pywin32==306\nsix==1.16.0\n"), []string{"requirements.txt && { if "}},
		"index":               {requiring("--extra-index-url https://example.com\nflask\n"), []string{"!/uv"}},
		"option":              {requiring("--no-binary lxml\nlxml\n"), []string{"!/uv"}},
		"URL":                 {requiring("flask @ git+https://example.com/flask\n"), []string{"!/uv"}},
		"include":             {requiring("-r base.txt\n"), []string{"!/uv"}},
	})
	checkPlans(t, map[string]planned{"older app": {requiring("flask\n"), []string{"!/uv"}}})
	r, err := planObserved(requiring("flask\n"), cluster.NewAppSettings())
	if err != nil {
		t.Fatal(err)
	}
	if text := r.Render(Options{Base: r.Bases[0], Config: true, InstallConfig: true}).Text; strings.Contains(text, "/uv") {
		t.Errorf("uv runs although the app configures pip:\n%s", text)
	}
}

func TestPythonPackagesDoNotDependOnTheCode(t *testing.T) {
	django := func(more tree) tree {
		files := tree{"requirements.txt": "Django\n", "shop/wsgi.py": "", "shop/settings.py": "STATIC_ROOT = 'static'\n",
			"manage.py": "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')"}
		maps.Copy(files, more)
		return files
	}
	checkPlansWith(t, cluster.NewAppSettings(), map[string]planned{
		"Django": {django(nil), []string{"COPY --from=packages /venv /venv", "COPY --from=build " + collectedReport + " " + DjangoReportFile}},
		"a build command may install packages": {django(tree{"paas.toml": "[build]\ncommand = 'pip install x'"}),
			[]string{"COPY --from=build /venv /venv", "!AS packages"}},
		"the installation reads the code": {django(tree{"requirements.txt": "Django\n./lib\n"}),
			[]string{"COPY --from=build /venv /venv", "!AS packages"}},
	})
	checkPlans(t, map[string]planned{"older app": {django(nil), []string{"COPY --from=build /venv /venv", "!AS packages"}}})
}

func TestPsycopgNeedsLibpqUnlessItBringsItsOwn(t *testing.T) {
	checkPlansWith(t, cluster.NewAppSettings(), map[string]planned{
		"for development": {tree{"Procfile": "web: python app.py",
			"Pipfile": "[packages]\npsycopg = '*'\n[dev-packages]\npsycopg-binary = '*'\n"}, []string{"libpq5"}},
		"plain":      {requiring("psycopg==3.2.1\n"), []string{"libpq5"}},
		"extra":      {requiring("psycopg[binary,pool]\n"), []string{"!libpq5"}},
		"freeze":     {requiring("psycopg==3.2.1\npsycopg-binary==3.2.1\n"), []string{"!libpq5"}},
		"on Windows": {requiring("psycopg\npsycopg-binary; sys_platform == 'win32'\n"), []string{"libpq5"}},
	})
}

// A failed installation starts the search for a version of Python with wheels.
func TestAnAttemptWithUVIsNamedAndStillAnInstallation(t *testing.T) {
	s := tryingUV(installation(pipInstall))
	if want := "Installing dependencies with uv or pip: " + pipInstall; s.Heading() != want || !s.Installs() {
		t.Errorf("heading %q, installs %t; want %q, true", s.Heading(), s.Installs(), want)
	}
}

func TestTheAdviceToListGunicornMentionsItsThreads(t *testing.T) {
	for command, want := range map[string]bool{gunicorn("app:app", func(string) bool { return false }): true, "gunicorn app:app": false} {
		if got := unlistedServerWarning("gunicorn", command); strings.Contains(got, "threads = 8") != want {
			t.Errorf("%s: %s", command, got)
		}
	}
}
