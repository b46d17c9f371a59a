package detect

import (
	"fmt"
	"strings"

	"paas/cluster"
)

// healthURL captures the path that an image's HEALTHCHECK requests.
var healthURL = cluster.Pattern(`https?://[^/\s'"]+(/[^\s'"|;&?#]*)`)

// HealthHint suggests a check for paas.toml if the image has a HEALTHCHECK and the web process has no check. The
// HEALTHCHECK is not run, so web would be healthy as soon as its port accepts connections. Otherwise it returns "".
func (s Settings) HealthHint(img ImageFacts) string {
	if len(img.Health) == 0 || img.Health[0] == "NONE" || s.Manifest.Processes[cluster.ProcessWeb].Check != nil ||
		s.Platform.CheckPath != "" {
		return ""
	}
	if s.AppJSON != nil {
		if _, ok := s.AppJSON.Checks[cluster.ProcessWeb]; ok {
			return ""
		}
	}
	path := "/PATH"
	if found := healthURL().FindStringSubmatch(strings.Join(img.Health, " ")); found != nil {
		path = found[1]
	}
	return fmt.Sprintf("the image's HEALTHCHECK is ignored; add this under [process.web] in paas.toml instead: check "+
		"= { kind = \"http\", path = %q }", path)
}
