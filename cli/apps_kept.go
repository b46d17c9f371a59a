package cli

import (
	"cmp"
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
)

// adviceOnKeptData returns the lines that say how to recover or delete the data that destroying app keeps. It is
// called before the destroy, which ends the caller's role in the app.
func (in *invocation) adviceOnKeptData(ctx context.Context, app *api.AppInfo) (lines []string) {
	volumes, err := in.client.Volumes(ctx, app.Name)
	if err != nil {
		return []string{"Its volumes and backups stay, if it had any. List them with: paas volumes -a " + string(app.Name)}
	}
	for _, v := range volumes {
		lines = append(lines, fmt.Sprintf("Volume %s stays. Its backups, if any, stay for 7 days.", v.Name))
		if app.Service == nil {
			attach := fmt.Sprintf("paas volumes attach %s %s -a %s", v.Name, cmp.Or(v.Path, "/data"), app.Name)
			if v.Attached() && v.Process != cluster.ProcessWeb {
				attach += " --process " + string(v.Process)
			}
			lines = append(lines,
				fmt.Sprintf("  To use it again:    paas apps create %s && %s", app.Name, attach),
				fmt.Sprintf("  Or from a backup:   paas volumes restore %s restored -a %s", v.Name, app.Name))
		} else if v.Name == app.Service.Volume() {
			lines = append(lines, fmt.Sprintf("  To restore it:      paas services restore %s NEW", app.Name))
		}
		lines = append(lines, fmt.Sprintf("  To delete its data: paas volumes destroy %s -a %s", v.Name, app.Name))
	}
	return lines
}
