package deploy

import (
	"path/filepath"
	"strings"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// tree writes files into a new directory; a name that ends in / is a directory.
func tree(t *testing.T, names ...string) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range names {
		name, text, _ := strings.Cut(name, "=")
		if strings.HasSuffix(name, "/") {
			name += "keep"
		}
		fixture.AddFile(t, dir, name, text)
	}
	return dir
}

func TestWhatDeploySends(t *testing.T) {
	site := []string{".git/", "index.html", "docs/index.html"}
	apps := []string{".git/", "apps/blog/Dockerfile", "apps/blog/src/", "apps/shop/paas.toml=app = \"shop\"", "apps/shop/src/"}
	remote := `git remote "paas"`
	for name, c := range map[string]struct {
		files    []string
		cwd, arg string
		source   string
		want     string
		folder   bool
		note     string
	}{
		"at the root":                   {site, ".", "", remote, ".", false, ""},
		"in a folder of the app":        {site, "docs", "", remote, ".", false, "to upload only this directory: paas deploy ."},
		"this folder, said":             {site, "docs", ".", remote, "docs", true, ""},
		"the root, said":                {site, "docs", "..", remote, ".", false, ""},
		"in a folder, with -a":          {site, "docs", "", "--app", "docs", true, "Uploading only directory docs of "},
		"in a folder, with PAAS_APP":    {site, "docs", "", "PAAS_APP", "docs", true, "Uploading only directory"},
		"an app in a tree that is none": {apps, "apps/blog", "", remote, "apps/blog", true, "does not look like an app"},
		"no app in a tree that is none": {apps, "apps/blog/src", "", remote, ".", false, "Uploading "},
		"below the paas.toml that names it": {apps, "apps/shop/src", "", "paas.toml", "apps/shop", true,
			"which contains directory src"},
		"below a Paas.toml that names it": {[]string{".git/", "shop/Paas.toml=app = \"shop\"", "shop/src/"},
			"shop/src", "", "paas.toml", "shop", true, "which contains directory src"},
		"beside the paas.toml that names it":   {apps, "apps/shop", "", "paas.toml", "apps/shop", true, ""},
		"outside of a repository":              {site[1:], "docs", "", "--app", "docs", false, ""},
		"outside of a repository, by its name": {site[1:], ".", "docs", "--app", "docs", false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			dir := tree(t, c.files...)
			got, err := chooseSource(filepath.Join(dir, c.cwd), c.arg, c.source)
			if err != nil {
				t.Fatal(err)
			}
			if got.dir != filepath.Join(dir, c.want) || got.appFolder != c.folder {
				t.Errorf("got %+v, want %s, a folder of a repository: %t", got, c.want, c.folder)
			}
			if !strings.Contains(got.note, c.note) || (c.note == "") != (got.note == "") {
				t.Errorf("note %q, want %q", got.note, c.note)
			}
		})
	}
	dir := tree(t, "index.html")
	for arg, kind := range map[string]cluster.Kind{"docs": cluster.KindNotFound, "index.html": cluster.KindInvalid} {
		if _, err := chooseSource(dir, arg, "--app"); cluster.KindOf(err) != kind ||
			!strings.Contains(err.Error(), "directory") || strings.Contains(err.(*cluster.Error).Message, dir) {
			t.Errorf("%s: %v", arg, err)
		}
	}
}
