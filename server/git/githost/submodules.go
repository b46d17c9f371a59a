package githost

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"paas/cluster"
	"paas/server/control"
	"paas/server/git"
)

// namedModules limits the submodules that an error names.
const namedModules = 3

// refuseSubmodules refuses a commit with submodules. A push does not include their files, so the build would fail late,
// or succeed without them.
func (g *Host) refuseSubmodules(ctx context.Context, app *cluster.App, repo, commit string, env []string) error {
	modules, err := g.repos.Modules(ctx, repo, commit, env)
	if err != nil {
		return err
	}
	modules = slices.DeleteFunc(modules, func(m git.Module) bool { return m.Unused })
	if len(modules) == 0 {
		return nil
	}
	return missingModules(app.Name, modules)
}

// missingModules returns the error that names submodules and the way to deploy them.
func missingModules(app cluster.AppName, modules []git.Module) *cluster.Error {
	var named []string
	for _, m := range modules[:min(namedModules, len(modules))] {
		text := fmt.Sprintf("%s (commit %.7s", control.PlainLine(m.Path), m.Commit)
		if m.URL != "" {
			text += " of " + control.PlainLine(withoutUser(m.URL))
		}
		named = append(named, text+")")
	}
	if more := len(modules) - namedModules; more > 0 {
		named = append(named, fmt.Sprintf("%d more", more))
	}
	deploy := "paas deploy -a " + string(app)
	if project := cluster.UnitOfRepository(app).Project; project != "" {
		deploy = "paas apply -p " + string(project)
	}
	return cluster.Errorf(cluster.KindBuildFailed, "source.submodule", "the push was not deployed").
		Because("a push does not include the files of submodules: %s", strings.Join(named, ", ")).
		WithHint("deploy from a work tree that has them:\ngit submodule update --init --recursive && " + deploy + "\n" +
			"(to skip a submodule that the app does not need, set update = none for it in .gitmodules)")
}

// withoutUser removes the user name and password from a repository's URL.
func withoutUser(at string) string {
	scheme, rest, ok := strings.Cut(at, "://")
	host, path, _ := strings.Cut(rest, "/")
	if i := strings.LastIndexByte(host, '@'); ok && i >= 0 {
		return scheme + "://" + host[i+1:] + "/" + path
	}
	return at
}
