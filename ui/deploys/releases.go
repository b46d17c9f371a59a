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
	var preview *api.Preview
	var all []cluster.Release
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) {
		preview, err = v.API.Preview(ctx, a.Name, api.PreviewRequest{Rollback: &api.Rollback{To: to}})
		return err
	})
	g.Go(func() (err error) { all, err = v.API.Releases(ctx, a.Name, releasesAll); return err })
	if err := g.Wait(); err != nil {
		return nil, err
	}
	back := "/apps/" + string(a.Name) + "/releases"
	c := &web.Confirmation{Question: fmt.Sprintf("Roll back %s to %s?", a.Name, to), Button: "Roll back to " + to.String(),
		Keep: "Keep " + a.Current.String(), Back: back,
		Action:  fmt.Sprintf("%s/%s/back", back, to),
		Text:    []string{"Links stay as they are, and so do the jobs, sizes and health checks that were set here or with the CLI."},
		Changes: []web.Changes{revertedCommits(a.Current, to, all)}}
	c.ShowPreview(preview)
	return web.Confirm(v.AppView(a, "", "Rollback", "/releases"), c, fmt.Sprintf("paas rollback %s -a %s", to, a.Name)), nil
}

// revertedCommits lists the commits that went live after release to. all has the newest release first.
func revertedCommits(current, to cluster.ReleaseVersion, all []cluster.Release) web.Changes {
	list, previous := web.Changes{Title: "Reverted commits"}, ""
	for _, r := range slices.Backward(all) {
		if r.State != cluster.ReleaseSucceeded {
			continue
		}
		if r.Version > to && r.Version <= current && r.Commit != "" && r.Commit != previous {
			list.Lines = slices.Insert(list.Lines, 0, web.Change{Sign: "−", Name: humanize.ShortCommit(r.Commit), Text: describeCommit(&r)})
		}
		previous = r.Commit
	}
	return list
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
