package ui

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
)

// The list has releasesShown releases, or up to releasesAll with "all" in the URL.
const releasesShown, releasesAll = 20, 1000

// appOf returns the app that the address names.
func (v *visit) appOf(ctx context.Context) (*api.AppInfo, error) {
	return v.api.App(ctx, cluster.AppName(v.request.PathValue("app")))
}

// appView starts the view of an app's page.
func (v *visit) appView(a *api.AppInfo, page, title, under string) *view {
	at := "/apps/" + string(a.Name)
	return &view{page: page, Title: title + " · " + string(a.Name), App: a.Name, Here: at + under, Rail: v.appRail(a)}
}

// releasesPage lists releases.
type releasesPage struct {
	App           *api.AppInfo
	Heading, Line string
	Rows          []releaseRow
	More          bool
}

func showReleases(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	limit := releasesShown
	if v.request.URL.Query().Has("all") {
		limit = releasesAll
	}
	all, err := v.api.Releases(ctx, a.Name, limit)
	if err != nil {
		return nil, err
	}
	p := &releasesPage{App: a, Rows: releaseRows(a, all), More: len(all) == releasesShown, Heading: "No release yet",
		Line: "The first push makes one."}
	if a.Release != nil {
		p.Heading = fmt.Sprintf("%s has served for %s", a.Current, ago(a.Release.CreatedAt, v.now))
		p.Line = "You can return to any release below that served once: its image is still here."
		if !v.may("rollback", a.Name) {
			p.Line = v.requiredRole("rollback") + " can return to any release below that served once."
		}
	}
	page := v.appView(a, "releases", "Releases", "/releases")
	page.Command, page.Request, page.Body = "paas releases -a "+string(a.Name), "/v1/apps/"+string(a.Name)+"/releases", p
	return page, nil
}

// releaseOf parses a version such as "v7".
func releaseOf(text string) (cluster.ReleaseVersion, error) {
	n, err := strconv.Atoi(strings.TrimPrefix(text, "v"))
	if err != nil || n <= 0 {
		return 0, cluster.NotFound("release", "there is no such release")
	}
	return cluster.ReleaseVersion(n), nil
}

// askRollback previews a rollback.
func askRollback(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	to, err := releaseOf(v.request.PathValue("release"))
	if err != nil {
		return nil, err
	}
	var old *cluster.Release
	var all []cluster.Release
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) { old, err = v.api.Release(ctx, a.Name, to); return err })
	g.Go(func() (err error) { all, err = v.api.Releases(ctx, a.Name, releasesAll); return err })
	if err := g.Wait(); err != nil {
		return nil, err
	}
	back := "/apps/" + string(a.Name) + "/releases"
	c := &confirmation{Question: fmt.Sprintf("Return %s to %s?", a.Name, to), Button: "Return to " + to.String(),
		Keep: "Keep " + a.Current.String(), Back: back,
		Action: fmt.Sprintf("%s/%s/back", back, to),
		Text:   []string{fmt.Sprintf("Code and config go back to what %s had. The rollout replaces %s one by one, without losing a request.", to, replicas(a.Wanted))}}
	if a.Release != nil {
		c.Changes = rollbackChanges(a.Release, old, all)
		if _, ran := a.Release.Processes[cluster.ProcessRelease]; ran {
			c.Warning = "What release commands changed since then, in a database for example, stays as it is."
		}
	}
	return confirm(v.appView(a, "", "Rollback", "/releases"), c, fmt.Sprintf("paas rollback %s -a %s", to, a.Name)), nil
}

// rollbackChanges compares the current release with an older one.
func rollbackChanges(now, old *cluster.Release, all []cluster.Release) []changes {
	var code changes
	for _, r := range all {
		if r.Version > old.Version && r.Version <= now.Version && r.State == cluster.ReleaseSucceeded && r.Commit != "" &&
			r.Commit != old.Commit {
			code.Lines = append(code.Lines, change{"−", shortCommit(r.Commit), r.Description + ", by " + r.CreatedBy})
		}
	}
	code.Title = fmt.Sprintf("Code: %s go away", count(len(code.Lines), "release", "releases"))
	if len(code.Lines) == 1 {
		code.Title = "Code: one release goes away"
	}
	if now.Image.Digest == old.Image.Digest {
		code.Title, code.Lines = "Code stays the same", nil
	}
	config := changes{Lines: configChanges(now.Config, old.Config)}
	config.Title = fmt.Sprintf("Config: %s", count(len(config.Lines), "key changes", "keys change"))
	if len(config.Lines) == 0 {
		config.Title = "Config stays the same"
	}
	return []changes{code, config}
}

// configChanges lists the keys that differ, without their secret values.
func configChanges(now, next map[string]cluster.Secret) []change {
	var out []change
	for _, d := range cluster.ConfigDifferences(now, next) {
		switch {
		case !d.Has:
			out = append(out, change{"−", d.Key, "goes away"})
		case !d.Had:
			out = append(out, change{"+", d.Key, "comes back"})
		default:
			out = append(out, change{"~", d.Key, "gets its earlier value"})
		}
	}
	return out
}

func rollBack(ctx context.Context, v *visit) (string, error) {
	app := cluster.AppName(v.request.PathValue("app"))
	to, err := releaseOf(v.request.PathValue("release"))
	if err != nil {
		return "", err
	}
	res, err := v.api.Rollback(ctx, app, api.Rollback{To: to})
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("/apps/%s/deploys/%s", app, res.Deployment), nil
}
