//go:build docker

package builder

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"paas/identity"
	"paas/internal/testutil/fixture"
)

// Rebuilding an unchanged source picks up changes to its base image.
func TestDockerRenewedBaseReachesTheImage(t *testing.T) {
	for _, engine := range []Engine{EngineBuildKit, EngineClassic} {
		t.Run(string(engine), func(t *testing.T) {
			h := newHarness(t, func(c *Config) { c.Engine = engine })
			base := "paas-test-base:" + identity.NewID()
			defer fixture.Docker(t, "rmi", "-f", base)
			renewBase := func(fix string) {
				fixture.Docker(t, "build", "-q", "-t", base,
					fixture.Dir(t, map[string]string{"Dockerfile": "FROM busybox\nCOPY fix /fix\n", "fix": fix}))
			}
			renewBase("first")
			dir := fixture.Dir(t, map[string]string{"Dockerfile": "FROM " + base +
				"\nRUN mkdir -p /var/log && date > /var/log/built && cp /fix /copy && echo ran $((40+2))\nCMD [\"cat\", \"/copy\"]\n"})
			first, log, err := h.buildDir(t, dir)
			if err != nil {
				t.Fatal(err)
			}
			if len(first.Bases) != 1 || first.Bases[0].Name != base || !strings.HasPrefix(first.Bases[0].Digest, "sha256:") ||
				!strings.Contains(log, first.Bases[0].Digest) {
				t.Errorf("bases: %+v", first.Bases)
			}
			rebuild := func() *Result {
				t.Helper()
				var log bytes.Buffer
				res, err := h.Build(t.Context(), Request{App: "blog", Dir: dir, Log: &log, Renew: time.Now(), Before: first.Image})
				t.Logf("%v\n%s", err, log.String())
				if err != nil {
					t.Fatal(err)
				}
				if !strings.Contains(log.String(), "ran 42") {
					t.Error("the step came from the cache")
				}
				return res
			}
			if again := rebuild(); again.Image != first.Image {
				t.Errorf("nothing changed, yet %v became %v", first.Image, again.Image)
			}
			renewBase("second")
			fixed := rebuild()
			if fixed.Image.Digest == first.Image.Digest || fixed.Bases[0].Digest == first.Bases[0].Digest {
				t.Errorf("the base is another, yet the image is %v on %v", fixed.Image, fixed.Bases)
			}
			if got := fixture.Docker(t, "run", "--rm", h.Endpoint().Address+"/"+fixed.Image.Repository+"@"+fixed.Image.Digest); got != "second" {
				t.Errorf("the new image has %q of its base", got)
			}
		})
	}
}
