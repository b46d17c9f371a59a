package registries

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"paas/api/rest"
	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/outgoing"
)

// PullCheck returns builder.Request.CheckRegistry for a build of app with logins.
//
// A registry on the server or in one of its containers is open to an owner. So that later pushes and rebuilds work, it
// is also open for what has passed this check before: the registries of the logins, and the repositories from which the
// app was built.
func PullCheck(p *control.Plane, app *cluster.App, logins []builder.Login) func(ctx context.Context, repository string) error {
	return func(ctx context.Context, repository string) error {
		inside := byOwner(ctx) || usedBefore(p.Store.State(), app, repository) ||
			slices.ContainsFunc(logins, func(l builder.Login) bool { return l.Registry.Contains(repository) })
		return checkHost(ctx, p.Guard(inside), cluster.Registry(repository).Host())
	}
}

// byOwner reports whether an owner has made the request. The control plane has an owner's rights, but it builds what
// others have committed.
func byOwner(ctx context.Context) bool {
	actor := rest.ActorFrom(ctx)
	return actor.May(cluster.RoleOwner, "") && !actor.Platform
}

// usedBefore reports whether a release or a successful build of app has an image from a repository. For a trusted review
// app, those of its parent count instead.
func usedBefore(st *cluster.State, app *cluster.App, repository string) bool {
	name := app.Name
	switch original := st.OriginalOf(app); {
	case st.Untrusted(app):
		return false
	case app.IsReview():
		name = app.Child.Parent
	case original != nil:
		name = original.Name
	}
	for r := range st.Releases(name) {
		if builder.RepositoryName(r.Prebuilt) == repository {
			return true
		}
	}
	for b := range st.Builds(name) {
		if slices.ContainsFunc(b.Bases, func(base cluster.Base) bool { return builder.RepositoryName(base.Name) == repository }) {
			return true
		}
	}
	return false
}

// checkHost returns an error if g blocks a registry's host, which may have a port.
func checkHost(ctx context.Context, g outgoing.Guard, address string) error {
	if address == string(cluster.DockerHub) { // its mirrors are the operator's choice
		return nil
	}
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return g.CheckHost(ctx, strings.Trim(address, "[]"), 443, 80) // Docker falls back to HTTP for insecure registries
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return fmt.Errorf("%s is not a valid port", text)
	}
	return g.CheckHost(ctx, host, uint16(port))
}
