package certs

import (
	"cmp"
	"context"
	"fmt"

	"paas/cluster"
	"paas/store/command"
)

func (s *domainService) RemoveDomainPath(ctx context.Context, name cluster.AppName, host cluster.Hostname, path string) error {
	if _, _, err := s.FindApp(ctx, name); err != nil {
		return err
	}
	d := cluster.Domain{Host: written(host), Path: cmp.Or(path, "/")} // an empty path would select the whole domain
	if err := cmp.Or(d.Host.ValidateRoute(), d.ValidatePath()); err != nil {
		return err
	}
	_, err := s.Store.Propose(ctx, command.RemoveDomain{By: s.By(ctx), App: name, Host: d.Host, Path: d.Path})
	return err
}

// pathWarning returns api.DomainInfo.Warning.
func pathWarning(st *cluster.State, d cluster.Domain) string {
	if d.Path == "" {
		return ""
	}
	switch root := st.RootApp(d.Host); {
	case root == nil:
		return fmt.Sprintf("no app has the whole domain %s, so requests that match none of its paths get 404", d.Host)
	case d.RedirectTarget() == "" && restricted(st.RootOf(root)) && !restricted(st.RootOf(st.LookupApp(d.App))):
		return fmt.Sprintf("access to %s is restricted, but %s is open to everyone, because it has the traffic rules of %s",
			d.Host, d.Path, d.App)
	}
	return ""
}

// OpenPaths returns a warning for each path of another app that is open to everyone on a restricted app's domains.
func OpenPaths(st *cluster.State, app cluster.AppName) (warnings []string) {
	for d := range st.Domains() {
		if w := pathWarning(st, *d); w != "" {
			if root := st.RootApp(d.Host); root != nil && root.Name == app {
				warnings = append(warnings, w)
			}
		}
	}
	return warnings
}

// restricted reports whether an app admits only some visitors.
func restricted(app *cluster.App) bool {
	return app != nil && app.Traffic != nil && (app.Traffic.SignIn || app.Traffic.User != "" || len(app.Traffic.Allow) > 0)
}
