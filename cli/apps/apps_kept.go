package apps

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
)

// adviceOnKeptData returns the lines that say how to recover or delete the data that destroying app keeps. It is
// called before the destroy, which ends the caller's role in the app.
func adviceOnKeptData(ctx context.Context, in *command.Invocation, app *api.AppInfo) (lines []string) {
	volumes, err := in.Client.Volumes(ctx, app.Name)
	if err != nil {
		return []string{"Its volumes and backups stay, if it had any. List them with: paas volumes -a " + string(app.Name)}
	}
	backups, _ := in.Client.Archives(ctx, app.Name) // without them, the advice leaves restores out
	return keptDataAdvice(app, volumes, backups)
}

func keptDataAdvice(app *api.AppInfo, volumes []api.VolumeInfo, backups []api.ArchiveInfo) (lines []string) {
	if len(volumes) > 0 && app.Service == nil {
		lines = append(lines, "To use its data again, first run: paas apps create "+string(app.Name))
	}
	for _, v := range volumes {
		lines = append(lines, fmt.Sprintf("Volume %s stays.", v.Name))
		if app.Service == nil {
			attach := fmt.Sprintf("paas volumes attach %s %s -a %s", v.Name, cmp.Or(v.Path, "PATH"), app.Name)
			if v.Attached() && v.Process != cluster.ProcessWeb {
				attach += " --process " + string(v.Process)
			}
			lines = append(lines, "  To attach it: "+attach)
		}
		if slices.ContainsFunc(backups, func(b api.ArchiveInfo) bool { return b.Volume == v.Name }) {
			restore := fmt.Sprintf("paas volumes restore %s NEW -a %s", v.Name, app.Name)
			if app.Service != nil {
				restore = fmt.Sprintf("paas services restore %s NEW", app.Name)
			}
			lines = append(lines, "  To restore a backup, within 7 days: "+restore)
		}
		lines = append(lines, fmt.Sprintf("  To delete its data: paas volumes destroy %s -a %s", v.Name, app.Name))
	}
	return lines
}
