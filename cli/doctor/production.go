package doctor

import (
	"context"
	"slices"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

// checkProduction shows the production checklist, except for a cluster on a developer's machine. Its items are advice,
// so none is a failure that would change the exit code.
func checkProduction(ctx context.Context, c api.ChecklistService, domain cluster.Hostname,
	volumes []api.VolumeInfo) (out []display.Finding) {
	if domain == "localhost" {
		return nil
	}
	items, err := c.Checklist(ctx)
	if kind := cluster.KindOf(err); kind == cluster.KindForbidden || kind == cluster.KindNotFound {
		return nil // the user is not an owner, or the server is older
	}
	if err != nil {
		return []display.Finding{display.Warning("production", "go through it yourself: paas help production",
			"cannot evaluate the production checklist: %s", display.AsError(err).Message)}
	}
	for _, item := range items {
		check := "production/" + item.ID
		if item.State == api.ChecklistDone {
			out = append(out, display.Fine(check, "production: %s", item.Text))
		} else if !repeatsCopies(item, volumes) {
			out = append(out, display.Warning(check, item.Risk+": "+item.Command, "production: %s", item.Text))
		}
	}
	return out
}

// repeatsCopies reports whether checkCopies has a warning for everything that an open item names. It has none for a
// database with a standby.
func repeatsCopies(item api.ChecklistItem, volumes []api.VolumeInfo) bool {
	unreported := func(app cluster.AppName) bool {
		return !slices.ContainsFunc(volumes, func(v api.VolumeInfo) bool {
			return v.App == app && (v.SingleCopy == api.NoBackups || v.SingleCopy == api.BackupsOff)
		})
	}
	return item.ID == "backup-schedules" && !slices.ContainsFunc(item.Apps, unreported)
}
