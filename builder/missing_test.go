package builder

import (
	"strings"
	"testing"

	"paas/builder/detect"
	"paas/internal/testutil/fixture"
)

func TestAFailedCopyNamesItsCause(t *testing.T) {
	dir := fixture.Dir(t, map[string]string{".gitignore": "dist/", ".gitattributes": "docs export-ignore", "packages/ui/a.css": "",
		"shop/.dockerignore": "notes", "shop/notes": "", "shop/Dockerfile": "FROM base\nCOPY dist/app docs notes packages/ui/ typo /"})
	j := &job{req: Request{App: "shop", Dir: dir, Folder: "shop"}, settings: detect.Settings{Manifest: &detect.Manifest{}},
		found: detect.Detection{Method: detect.MethodDockerfile, Dockerfile: "Dockerfile"}}
	for text, want := range map[string]string{
		`failed to compute cache key: "/dist/app" not found: not found`:        `"!shop/dist" to .paasignore`,
		`failed to calculate checksum of ref a::b: "/docs": not found`:         "export-ignore",
		`COPY failed: stat notes: file does not exist`:                         `"!notes" to .dockerignore`,
		`lstat /var/lib/docker/tmp/mount1/packages: no such file or directory`: "--folder '.' --dockerfile 'shop/Dockerfile'",
		`"/typo" not found`: "not in the source",
		`base: not found`:   "",
	} {
		if reason, fix := j.explainMissing(text); !strings.Contains(reason+fix.String(), want) || want == "" && reason != "" {
			t.Errorf("%s: got %q, %q", text, reason, fix)
		}
	}
}
