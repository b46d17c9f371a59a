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
	p := &releasesPage{App: a, Rows: releaseRows(a, all), More: len(all) == releasesShown, Heading: "No releases yet",
		Line: "Push to create the first one."}
	if a.Release != nil {
		p.Heading = fmt.Sprintf("%s has been live for %s", a.Current, ago(a.Release.CreatedAt, v.now))
		p.Line = "You can roll back to any release below that was once live. Its image is still stored."
		if !v.may("rollback", a.Name) {
			p.Line = v.requiredRole("rollback") + " can roll back to any release below that was once live."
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
		return 0, cluster.NotFound("release", "release not found")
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
	c := &confirmation{Question: fmt.Sprintf("Roll back %s to %s?", a.Name, to), Button: "Roll back to " + to.String(),
		Keep: "Keep " + a.Current.String(), Back: back,
		Action: fmt.Sprintf("%s/%s/back", back, to),
		Text: []string{fmt.Sprintf("This restores the code and config of %s. The rollout replaces %s one at a time "+
			"with no downtime.", to, replicas(a.Wanted))}}
	if a.Release != nil {
		c.Changes = rollbackChanges(a.Release, old, all)
		if _, ran := a.Release.Processes[cluster.ProcessRelease]; ran {
			c.Warning = "Changes made by release commands, such as database migrations, are not undone."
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
	code.Title = fmt.Sprintf("Code: %s reverted", count(len(code.Lines), "release", "releases"))
	if len(code.Lines) == 1 {
		code.Title = "Code: 1 release reverted"
	}
	if now.Image.Digest == old.Image.Digest {
		code.Title, code.Lines = "No code changes", nil
	}
	config := changes{Lines: configChanges(now.Config, old.Config)}
	config.Title = fmt.Sprintf("Config: %s", count(len(config.Lines), "variable changes", "variables change"))
	if len(config.Lines) == 0 {
		config.Title = "No config changes"
	}
	return []changes{code, config}
}

// configChanges lists the keys that differ, without their secret values.
func configChanges(now, next map[string]cluster.Secret) []change {
	var out []change
	for _, d := range cluster.ConfigDifferences(now, next) {
		switch {
		case !d.Has:
			out = append(out, change{"−", d.Key, "removed"})
		case !d.Had:
			out = append(out, change{"+", d.Key, "restored"})
		default:
			out = append(out, change{"~", d.Key, "reset to its earlier value"})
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
