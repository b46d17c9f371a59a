package health

import (
	"strings"

	"paas/api"
)

// Site returns the host and the URL at which visitors open an app: its first custom domain, or else its default one.
func Site(a *api.AppInfo) (host, url string) {
	if len(a.Domains) == 0 {
		_, host, _ = strings.Cut(a.URL, "://")
		return host, a.URL
	}
	host = string(a.Domains[0])
	for _, custom := range a.Domains[1:] {
		if !strings.HasPrefix(string(custom), "*") {
			return string(custom), strings.Replace(a.URL, host, string(custom), 1)
		}
	}
	return host, a.URL
}
