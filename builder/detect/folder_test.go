package detect

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

func TestFolder(t *testing.T) {
	tree := map[string]string{"apps/api/Dockerfile": "", "apps/site/public/index.html": "", "README": ""}
	in := func(manifest string) map[string]string {
		files := map[string]string{"paas.toml": manifest}
		for name, text := range tree {
			files[name] = text
		}
		return files
	}
	for name, c := range map[string]struct {
		files  map[string]string
		chosen string
		want   string
	}{
		"neither":                      {tree, "", "."},
		"setting":                      {tree, "apps/api", "apps/api"},
		"paas.toml":                    {in("app = \"shop\"\n[build]\nfolder = \"./apps/site/\"\n"), "", "apps/site"},
		"the root, said":               {in("[build]\nfolder = \".\"\n"), "", "."},
		"setting over paas.toml":       {in("[build]\nfolder = \"apps/site\"\n"), "apps/api", "apps/api"},
		"setting over a broken one":    {in("["), "apps/api", "apps/api"},
		"paas.toml that says no place": {in("app = \"shop\"\n"), "", "."},
	} {
		t.Run(name, func(t *testing.T) {
			if got, err := Folder(fixture.FS(c.files), c.chosen); err != nil || got != c.want {
				t.Errorf("got %q, %v, want %q", got, err, c.want)
			}
		})
	}
	for name, c := range map[string]struct {
		files  map[string]string
		chosen string
		want   []string
	}{
		"absent": {tree, "apps/apo", []string{"directory apps/apo not found", "setting",
			"apps/api (Dockerfile), apps/site (public/index.html)", "paas apps update --folder apps/api"}},
		"a file": {tree, "README", []string{"README is a file"}},
		"absent by paas.toml": {in("[build]\nfolder = \"api\"\n"), "",
			[]string{"directory api not found", "set in paas.toml", `[build] folder = "apps/api"`}},
		"no app anywhere": {map[string]string{"a/b": ""}, "x",
			[]string{"no other directory looks like an app", `paas apps update --folder ""`}},
		"leaves the tree": {in("[build]\nfolder = \"../x\"\n"), "", []string{"paas.toml line 2", "must not contain .."}},
		"absolute":        {in("[build]\nfolder = \"/srv\"\n"), "", []string{"paas.toml line 2", "absolute"}},
		"more beside it": {in("[build]\nfolder = \"apps/api\"\n[env]\nA = \"b\"\n"), "",
			[]string{"line 3", "env cannot be combined", "apps/api/paas.toml"}},
		"a method beside it": {in("[build]\nfolder = \"apps/api\"\nmethod = \"go\"\n"), "",
			[]string{"line 3", "build.method", "apps/api/paas.toml"}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Folder(fixture.FS(c.files), c.chosen)
			refusal(t, err, c.want...)
		})
	}
}

func TestAFolderWithinTheAppsFolderIsRefused(t *testing.T) {
	_, err := Detect(fixture.FS(map[string]string{"paas.toml": "[build]\nfolder = \"api\"\n", "api/go.mod": ""}))
	refusal(t, err, "only valid at the root of the source tree")
}

// A root that is not an app is usually a repository with several apps.
func TestMonorepoErrorListsApps(t *testing.T) {
	_, err := Detect(fixture.FS(map[string]string{
		"README.md": "", "apps/api/Dockerfile": "", "apps/api/web/package.json": "", "apps/my site/index.html": "",
		"node_modules/x/package.json": "", ".hidden/go.mod": "", "docs/a.md": "",
	}))
	refusal(t, err, "its root has no Dockerfile", "look like apps: apps/api (Dockerfile), apps/my site (index.html)",
		"paas apps update --folder apps/api\n", `[build] folder = "apps/api"`, "paas deploy apps/api")
	if strings.Contains(err.Error(), "node_modules") || strings.Contains(err.Error(), ".hidden") ||
		strings.Contains(err.Error(), "apps/api/web") {
		t.Errorf("%v", err)
	}
	_, err = Detect(fixture.FS(map[string]string{"my site/index.html": ""}))
	refusal(t, err, "this directory looks like an app", "paas deploy 'my site'", `[build] folder = "my site"`)
	_, err = Detect(fixture.FS(map[string]string{"main.py": "", "front/package.json": ""}))
	refusal(t, err, "requirements.txt", "paas deploy front")
}

func TestTheSearchForAppsIsBounded(t *testing.T) {
	files := map[string]string{"a/b/c/d/e/Dockerfile": ""}
	for i := range 40 {
		files[fmt.Sprintf("app%02d/go.mod", i)] = ""
	}
	found := appFolders(fixture.FS(files))
	if len(found) != listedApps+1 || found[0].dir != "app00" || !strings.HasSuffix(describeAppFolders(found), "app07 (go.mod), …") {
		t.Errorf("found %v: %s", found, describeAppFolders(found))
	}
	if deep := appFolders(fixture.FS(map[string]string{"a/b/c/d/e/Dockerfile": ""})); len(deep) != 0 {
		t.Errorf("found %v", deep)
	}
}

func TestAComposeFileLeadsToApply(t *testing.T) {
	for _, name := range ComposeFiles() {
		_, err := Detect(fixture.FS(map[string]string{name: "services: {}"}))
		refusal(t, err, name, "each Compose service is a separate app")
		if !strings.HasSuffix(hintOf(err), "paas apply") {
			t.Errorf("%s: the hint is %q", name, hintOf(err))
		}
	}
	_, err := Detect(fixture.FS(map[string]string{"compose.yaml": "services: {}", "api/go.mod": "module api"}))
	if !strings.Contains(hintOf(err), "paas apps update --folder api") {
		t.Errorf("with an app in a directory: %s", hintOf(err))
	}
	if _, err := Detect(fixture.FS(map[string]string{"docker-compose.yml": "services: {}", "Dockerfile": ""})); err != nil {
		t.Errorf("a tree with a Dockerfile, too: %v", err)
	}
}

func hintOf(err error) string {
	var e *cluster.Error
	if !errors.As(err, &e) {
		return ""
	}
	return e.Hint
}
