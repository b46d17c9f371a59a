package apps

import (
	"cmp"
	"fmt"

	"paas/api"
	"paas/cli/display"
)

// address returns an app's URL. A service of a project that serves none has its public ports instead, or "private".
// It has "-" if it accepts no connections, or has no release that would tell.
func address(a *api.AppInfo) string {
	switch {
	case a.Project != nil && a.Service == nil && a.Release == nil, a.Private() && a.OnlyJobs():
		return "-"
	case !a.Private():
		return a.URL
	}
	var ports []string
	for _, p := range a.Ports {
		ports = append(ports, fmt.Sprintf("%s:%d", p.Protocol(), p.Public))
	}
	return cmp.Or(display.Join(ports), "private")
}

// domains lists an app's domains, without the default one of a private service.
func domains(a *api.AppInfo) string {
	if a.Private() && len(a.Domains) > 0 {
		return cmp.Or(display.Join(a.Domains[1:]), "none")
	}
	return display.Join(a.Domains)
}
