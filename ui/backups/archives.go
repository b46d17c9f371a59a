package backups

import (
	"context"
	"maps"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/services"
	"paas/ui/chart"
	"paas/ui/web"
)

type archivesPage struct {
	App      cluster.AppName
	Archives []archive
	// Others are the volumes without backups.
	Others   []cluster.VolumeName
	Schedule *schedule
	// Database is set if the app is a database, and NamedDatabases if it can hold more than a dump contains.
	Database, NamedDatabases bool
}

// archive is the backups of a database or a volume.
type archive struct {
	api.ArchiveInfo
	// Backups lists the full backups, the newest first.
	Backups  []fullBackup
	Timeline []span
	Ticks    []chart.Tick
	// Restorable is unset for the archive of an earlier volume of the same name, because a restore reads the newest.
	Restorable bool
}

// span is a restorable period on the timeline. X and Width are percentages, From and To Unix times.
type span struct {
	X, Width string
	From, To int64
	Damaged  bool
}

// fullBackup has the first second that restores it.
type fullBackup struct {
	At      time.Time
	Damaged bool
}

// archiveOf places the restorable periods of an archive between the oldest one and now.
func archiveOf(info api.ArchiveInfo, now time.Time) archive {
	a := archive{ArchiveInfo: info}
	if len(info.Spans) == 0 {
		return a
	}
	for _, at := range slices.Backward(info.Full) {
		a.Backups = append(a.Backups, fullBackup{api.BackupSecond(at).In(now.Location()),
			slices.ContainsFunc(info.Damaged, at.Equal)})
	}
	const least = 0.8 // keeps a single backup wide enough to click
	whole := max(now.Sub(info.Spans[0].From)*21/20, 5*time.Minute)
	start := now.Add(-whole)
	for i, s := range slices.Concat(info.Spans, info.DamagedSpans()) {
		x, width := float64(s.From.Sub(start))/float64(whole)*100, max(least, float64(s.To.Sub(s.From))/float64(whole)*100)
		from := s.First().Unix()
		a.Timeline = append(a.Timeline, span{chart.Coordinate(min(x, 100-width)) + "%", chart.Coordinate(width) + "%",
			from, max(from, s.To.Unix()), i >= len(info.Spans)})
	}
	a.Ticks = chart.Ticks(start, now)
	return a
}

// viewOf starts a view of the backups of the app in the URL. They outlive it, so the app is nil if it is gone.
func viewOf(ctx context.Context, v *web.Visit) (*web.View, *api.AppInfo, error) {
	a, err := v.App(ctx)
	switch {
	case web.IsNotFound(err):
		return v.ClusterView("archives", "Backups", "/databases"), nil, nil
	case err != nil:
		return nil, nil, err
	case a.Service == nil:
		return v.AppView(a, "archives", "Backups", "/volumes"), a, nil
	}
	return v.AppView(a, "archives", "Backups", "/backups"), a, nil
}

func showArchives(ctx context.Context, v *web.Visit) (*web.View, error) {
	page, a, err := viewOf(ctx, v)
	if err != nil {
		return nil, err
	}
	all, err := v.API.Archives(ctx, v.AppName())
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(all, func(a, b api.ArchiveInfo) int { return b.CreatedAt.Compare(a.CreatedAt) })
	p, seen, live := &archivesPage{App: v.AppName()}, map[cluster.VolumeName]bool{}, map[cluster.VolumeName]bool{}
	for _, info := range all {
		x := archiveOf(info, v.Now.In(v.Zone()))
		x.Restorable = (!seen[info.Volume] || info.Replaced) && len(info.Spans) > 0
		seen[info.Volume], live[info.Volume] = true, live[info.Volume] || info.EndedAt.IsZero()
		p.Archives = append(p.Archives, x)
	}
	if a == nil {
		return page.With("paas volumes backups -a "+string(p.App), p), nil
	}
	if p.Schedule, err = scheduleOf(ctx, v); err != nil {
		return nil, err
	}
	if a.Service != nil {
		if recipe, err := services.Find(a.Service.Kind); err == nil {
			p.Database, p.NamedDatabases = true, recipe.Has(services.AddDatabases)
			if p.Schedule != nil {
				p.Schedule.Hourly = recipe.Every == time.Hour
			}
		}
		if !slices.Contains(slices.Collect(maps.Values(live)), true) {
			p.Others = []cluster.VolumeName{a.Service.Volume()}
		}
		return page.With("paas databases backups "+string(p.App), p), nil
	}
	volumes, err := v.API.Volumes(ctx, a.Name)
	for _, x := range volumes {
		if !live[x.Name] {
			p.Others = append(p.Others, x.Name)
		}
	}
	return page.With("paas volumes backups -a "+string(p.App), p), err
}

func backUp(ctx context.Context, v *web.Visit) (api.TaskStep, error) {
	step := api.TaskStep{Volume: volumeInPath(v), Backup: &api.BackUp{Action: v.Form().Text("action")}}
	_, a, err := viewOf(ctx, v)
	if a != nil && a.Service != nil { // a failover changes it
		step.Volume = a.Service.Volume()
	}
	return step, err
}
