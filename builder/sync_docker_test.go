//go:build docker

package builder

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

// The test copies a whole context, with links that point outside it, and checks the files in the image.
func TestDockerIgnoredDockerfileStaysOut(t *testing.T) {
	for _, engine := range []Engine{EngineBuildKit, EngineClassic} {
		t.Run(string(engine), func(t *testing.T) {
			h := newHarness(t, func(c *Config) { c.Engine = engine })
			dir := fixture.Dir(t, map[string]string{
				"Dockerfile":    "FROM busybox\nCOPY . /src\nCMD [\"httpd\", \"-f\", \"-p\", \"8080\", \"-h\", \"/src\"]\n",
				".dockerignore": "Dockerfile\n.dockerignore\nlog/*\n!log/keep\nsecret\n", "secret": "x", "log/x": "",
				"log/keep": "kept", "index.html": "home", "z.txt": "",
			})
			for name, to := range map[string]string{"absolute": "/etc/localtime", "above": "../../../etc/passwd"} {
				if err := os.Symlink(to, filepath.Join(dir, name)); err != nil {
					t.Fatal(err)
				}
			}
			res, _, err := h.buildDir(t, dir)
			if err != nil {
				t.Fatal(err)
			}
			image := h.Endpoint().Address + "/" + res.Image.Repository + "@" + res.Image.Digest
			got := fixture.Docker(t, "run", "--rm", image, "sh", "-c",
				"cd /src && find . | sort && readlink absolute && readlink above && cat log/keep")
			want := ".\n./above\n./absolute\n./index.html\n./log\n./log/keep\n./z.txt\n/etc/localtime\n../../../etc/passwd\nkept"
			if got != want {
				t.Errorf("the image holds\n%s\nwant\n%s", got, want)
			}
			if again, log, err := h.buildDir(t, dir); err != nil || again.Image != res.Image ||
				!strings.Contains(strings.ToLower(log), "cache") {
				t.Errorf("unchanged source made %v, then %v: %v", res.Image, again, err)
			}
		})
	}
}
