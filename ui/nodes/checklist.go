package nodes

import (
	"context"

	"paas/api"
	"paas/ui/web"
)

// checklistFix is the page on which an item of the checklist is resolved.
type checklistFix struct{ Label, Address string }

type checklistRow struct {
	api.ChecklistItem
	Fix checklistFix
}

type checklistPage struct{ Open, Done []checklistRow }

func showChecklist(ctx context.Context, v *web.Visit) (*web.View, error) {
	items, err := v.API.Checklist(ctx)
	if err != nil {
		return nil, err
	}
	p := &checklistPage{}
	for _, item := range items {
		rows := &p.Open
		if item.State == api.ChecklistDone {
			rows = &p.Done
		}
		*rows = append(*rows, checklistRow{item, fixOf(item)})
	}
	return v.ClusterView("checklist", "Production checklist", "/checklist").With("paas doctor", p), nil
}

// fixOf leads to the first app if an item names several. It is empty for an item of a newer server.
func fixOf(item api.ChecklistItem) checklistFix {
	app := ""
	if len(item.Apps) > 0 {
		app = string(item.Apps[0])
	}
	return map[string]checklistFix{
		"off-site-backups":     {"Set a bucket", "/backups"},
		"backup-key":           {"Get the key", "/backups"},
		"backup-schedules":     {"Open the volumes of " + app, "/apps/" + app + "/volumes"},
		"public-certificates":  {"Check the domains", "/domains"},
		"notification-channel": {"Add a channel", "/alerts"},
		"owner-accounts":       {"Open your account", "/account"},
		"http-checks":          {"Add a check to " + app, "/apps/" + app + "/scale/web"},
		"redundant-replicas":   {"Scale " + app, "/apps/" + app + "/scale"},
		"redundant-servers":    {"Add a server", "/cluster/add"},
		"failover-address":     {"Open the settings", "/settings"},
		"database-connections": {"Raise the limit of " + app, "/apps/" + app + "/plan"},
		"database-standbys":    {"Add a standby to " + app, "/apps/" + app + "/plan"},
	}[item.ID]
}
