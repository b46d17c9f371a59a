package main

import (
	"context"

	"paas/api"
	"paas/cluster"
)

func (*fakeCluster) Checklist(context.Context) ([]api.ChecklistItem, error) {
	return []api.ChecklistItem{
		{ID: "off-site-backups", Title: "Off-site backups", State: api.ChecklistDone, Text: "backups are copied to a bucket"},
		{ID: "notification-channel", Title: "Notification channel", State: api.ChecklistOpen,
			Text: "alerts have no notification channel", Risk: "a crash or a failed backup can go unnoticed"},
		{ID: "http-checks", Title: "HTTP checks", State: api.ChecklistOpen, Apps: []cluster.AppName{"shop"},
			Text: "there is no HTTP health check for shop", Risk: "a release that responds only with errors can go live"},
	}, nil
}
