package source

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

func TestUploadForADockerfile(t *testing.T) {
	type files = map[string]string
	for name, c := range map[string]struct {
		more                          files
		copied, sent, added, withheld string
	}{
		"no ignore file":             {nil, ".", "app.js", "", ".env dist logs"},
		"named directory":            {nil, "dist", "app.js dist/a.js", "dist", "dist/tls.key"},
		"pattern":                    {nil, "dist/*.js .env*", "app.js dist/a.js", "dist/a.js", ".env"},
		"pattern with other matches": {nil, "*", "app.js", "", ".env dist logs"},
		"named secret":               {nil, ".env", ".env app.js", ".env", ""},
		"ignore file":                {files{".dockerignore": "logs\napp.js"}, ".", "dist/a.js", "dist", ".env dist/tls.key"},
		"not copied":                 {files{".dockerignore": ""}, "app.js", "app.js", "", ""},
		"own ignore file":            {files{".dockerignore": "dist", "Dockerfile.dockerignore": "*\n!dist/a.js"}, ".", "dist/a.js", "dist/a.js", ""},
		"named file among secrets": {files{".dockerignore": "logs", "dist/secrets/ca.crt": "", "dist/secrets/other": ""}, ". dist/secrets/ca.crt",
			"app.js dist/a.js dist/secrets/ca.crt", "dist", ".env dist/secrets/other dist/tls.key"},
		"paasignore": {files{".dockerignore": "", ".paasignore": "logs\n!tls.key"}, ".", "app.js dist/a.js dist/tls.key", "dist", ".env"},
	} {
		all := files{"Dockerfile": "", ".gitignore": "dist/\nlogs\n.env", "app.js": "", ".env": "", "dist/a.js": "", "dist/tls.key": "", "logs/1": ""}
		maps.Copy(all, c.more)
		var out bytes.Buffer
		s, err := Upload{fixture.Dir(t, all), &Dockerfile{Path: "Dockerfile", Copied: strings.Fields(c.copied)}}.WriteTar(t.Context(), &out)
		sent := names(t, &out)
		if err != nil || !slices.Contains(sent, "Dockerfile") {
			t.Fatalf("%s: %v, %v", name, sent, err)
		}
		sent = slices.DeleteFunc(sent, func(n string) bool {
			_, file := all[n]
			return !file || n == "Dockerfile" || strings.HasSuffix(n, "ignore")
		})
		if strings.Join(sent, " ") != c.sent || strings.Join(s.Added, " ") != c.added || strings.Join(s.Withheld, " ") != c.withheld {
			t.Errorf("%s: sent %v, %+v", name, sent, s)
		}
	}
}

func TestExportIgnoredFilesAreNamed(t *testing.T) {
	tree := fixture.FS(map[string]string{"www/index.html": "", "api/present": "",
		".gitattributes": "/.github export-ignore\nwww/docs export-ignore\npresent export-ignore\n# old export-ignore\n*.sh text"})
	if got := ExportWarning(t.Context(), tree, "."); !strings.Contains(got, "export-ignore: www/docs. ") {
		t.Errorf("got %q", got)
	}
	if got := ExportWarning(t.Context(), tree, "api"); got != "" {
		t.Errorf("another app got %q", got)
	}
}
