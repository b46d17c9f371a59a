package deploys

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
	"paas/ui/health"
	"paas/ui/humanize"
	"paas/ui/web"
)

// The list has releasesShown releases, or up to releasesAll with "all" in the URL.
const ReleasesShown, releasesAll = 20, 1000

// releasesPage lists releases.
type releasesPage struct {
	App           *api.AppInfo
	Heading, Line string
	Rows          []ReleaseRow
	More          bool
}

func showReleases(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	limit := ReleasesShown
	if v.Request.URL.Query().Has("all") {
		limit = releasesAll
	}
	all, err := v.API.Releases(ctx, a.Name, limit)
	if err != nil {
		return nil, err
	}
	p := &releasesPage{App: a, Rows: ReleaseRows(a, all), More: len(all) == ReleasesShown, Heading: "No releases yet",
		Line: "Push to create the first one."}
	if a.Release != nil {
		p.Heading = fmt.Sprintf("%s has been live for %s", a.Current, humanize.Ago(a.Release.CreatedAt, v.Now))
		p.Line = "You can roll back to any release below that was once live. Its image is still stored."
		if !v.May("rollback", a.Name) {
			p.Line = v.RequiredRole("rollback") + " can roll back to any release below that was once live."
		}
	}
	page := v.AppView(a, "releases", "Releases", "/releases")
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
func askRollback(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	to, err := releaseOf(v.Request.PathValue("release"))
	if err != nil {
		return nil, err
	}
	var plan *api.RollbackPlan
	var all []cluster.Release
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) { plan, err = v.API.PlanRollback(ctx, a.Name, api.Rollback{To: to}); return err })
	g.Go(func() (err error) { all, err = v.API.Releases(ctx, a.Name, releasesAll); return err })
	if err := g.Wait(); err != nil {
		return nil, err
	}
	back := "/apps/" + string(a.Name) + "/releases"
	c := &web.Confirmation{Question: fmt.Sprintf("Roll back %s to %s?", a.Name, to), Button: "Roll back to " + to.String(),
		Keep: "Keep " + a.Current.String(), Back: back,
		Action: fmt.Sprintf("%s/%s/back", back, to),
		Text: []string{fmt.Sprintf("This restores the code and config of %s, and replaces %s.", to, humanize.Replicas(a.Wanted)),
			"Links stay as they are, and so do the jobs, sizes and health checks that were set here or with the CLI."}}
	if a.Release != nil {
		c.Changes = append(rollbackChanges(a.Release, &plan.Release, all), planChanges(a.Release, plan)...)
		if _, ran := a.Release.Processes[cluster.ProcessRelease]; ran {
			c.Warning = "Changes made by release commands, such as database migrations, are not undone."
		}
	}
	c.AskAboutMoves(plan.Moves)
	return web.Confirm(v.AppView(a, "", "Rollback", "/releases"), c, fmt.Sprintf("paas rollback %s -a %s", to, a.Name)), nil
}

// rollbackChanges compares the current release with an older one.
func rollbackChanges(now, old *cluster.Release, all []cluster.Release) []web.Changes {
	var code web.Changes
	for _, r := range all {
		if r.Version > old.Version && r.Version <= now.Version && r.State == cluster.ReleaseSucceeded && r.Commit != "" &&
			r.Commit != old.Commit {
			code.Lines = append(code.Lines, web.Change{Sign: "−", Name: humanize.ShortCommit(r.Commit), Text: describeCommit(&r)})
		}
	}
	code.Title = fmt.Sprintf("Code: %s reverted", humanize.Count(len(code.Lines), "release", "releases"))
	if len(code.Lines) == 1 {
		code.Title = "Code: 1 release reverted"
	}
	if now.Image.Digest == old.Image.Digest {
		code.Title, code.Lines = "No code changes", nil
	}
	config := web.Changes{Lines: configChanges(now.Config, old.Config)}
	config.Title = fmt.Sprintf("Config: %s", humanize.Count(len(config.Lines), "variable changes", "variables change"))
	if len(config.Lines) == 0 {
		config.Title = "No config changes"
	}
	return []web.Changes{code, config}
}

// planChanges lists the processes and mounts that a rollback changes, and the variables that it leaves alone.
func planChanges(now *cluster.Release, plan *api.RollbackPlan) []web.Changes {
	processes, mounts, kept := web.Changes{Title: "Processes and jobs"}, web.Changes{Title: "Volumes"}, web.Changes{Title: "Not rolled back"}
	for _, d := range cluster.ProcessDifferences(now, &plan.Release) {
		processes.Lines = append(processes.Lines, web.Change{Sign: "~", Name: string(d.Type), Text: d.String()})
	}
	for _, text := range plan.Mounts {
		mounts.Lines = append(mounts.Lines, web.Change{Sign: "+", Text: text})
	}
	for _, k := range plan.Kept {
		kept.Lines = append(kept.Lines, web.Change{Sign: "=", Name: k.Name, Text: "stays, because " + k.Reason})
	}
	return slices.DeleteFunc([]web.Changes{processes, mounts, kept}, func(c web.Changes) bool { return len(c.Lines) == 0 })
}

// configChanges lists the keys that differ, without their secret values.
func configChanges(now, next map[string]cluster.Secret) []web.Change {
	var out []web.Change
	for _, d := range cluster.ConfigDifferences(now, next) {
		switch {
		case !d.Has:
			out = append(out, web.Change{Sign: "−", Name: d.Key, Text: "removed"})
		case !d.Had:
			out = append(out, web.Change{Sign: "+", Name: d.Key, Text: "restored"})
		default:
			out = append(out, web.Change{Sign: "~", Name: d.Key, Text: "reset to its earlier value"})
		}
	}
	return out
}

func rollBack(ctx context.Context, v *web.Visit) (string, error) {
	app := cluster.AppName(v.Request.PathValue("app"))
	to, err := releaseOf(v.Request.PathValue("release"))
	if err != nil {
		return "", err
	}
	res, err := v.API.Rollback(ctx, app, api.Rollback{To: to, MoveData: v.Form().Checked("move_data")})
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("/apps/%s/deploys/%s", app, res.Deployment), nil
}

// ReleaseRow is a release in the list.
type ReleaseRow struct {
	Release    cluster.ReleaseVersion
	Condition  health.Condition // "" for former releases
	Word       string
	Text, By   string
	Commit     string
	CommitInfo *cluster.CommitInfo // nil unless the release brought a new commit
	At         time.Time
	// CanRollBack is set if the app can be rolled back to this release.
	CanRollBack bool
}

// ReleaseRows returns the rows for releases of a, in the same order.
func ReleaseRows(a *api.AppInfo, all []cluster.Release) []ReleaseRow {
	var rows []ReleaseRow
	for i, r := range all {
		row := ReleaseRow{Release: r.Version, Text: r.Description, By: r.CreatedBy, Commit: r.Commit, At: r.CreatedAt,
			CanRollBack: r.State == cluster.ReleaseSucceeded && r.Version != a.Current}
		if i == len(all)-1 || all[i+1].Commit != r.Commit {
			row.CommitInfo = r.CommitInfo
		}
		if strings.Contains(r.Description, humanize.ShortCommit(r.Commit)) {
			row.Commit = "" // the text names it
		}
		switch {
		case r.Version == a.Current:
			row.Condition, row.Word = health.Healthy, "live"
		case r.State == cluster.ReleaseFailed:
			row.Condition, row.Word = health.Broken, "failed"
		case r.State == cluster.ReleasePending:
			row.Condition, row.Word = health.Changing, "rolling out"
		}
		rows = append(rows, row)
	}
	return rows
}

// describeCommit returns the subject and the author of a release's commit, or else the release's description.
func describeCommit(r *cluster.Release) string {
	if c := r.CommitInfo; c != nil {
		return c.Subject + ", by " + c.Author
	}
	return r.Description + ", by " + r.CreatedBy
}
