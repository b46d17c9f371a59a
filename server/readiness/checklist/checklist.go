package checklist

import (
	"fmt"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
)

// Certificates has the facts about TLS that depend on the time or on the flags of servers.
type Certificates struct {
	// ACME is set if the cluster orders public certificates.
	ACME bool
	// Missing lists the public domains that lack one.
	Missing []string
}

// Evaluate returns the items that apply to a cluster: first those that protect data, then access, then availability.
// entry is nil if it is unknown.
func Evaluate(st *cluster.State, certs Certificates, entry *api.Entry) []api.ChecklistItem {
	var all []api.ChecklistItem
	add := func(id, title string, item *api.ChecklistItem) {
		if item != nil {
			item.ID, item.Title = id, title
			all = append(all, *item)
		}
	}
	add("off-site-backups", "Off-site backups", checkBucket(st))
	add("backup-key", "Backup key", checkBackupKey(st))
	add("backup-schedules", "Backup schedules", checkSchedules(st))
	add("public-certificates", "Public certificates", checkCertificates(st, certs))
	add("owner-accounts", "Owner accounts", checkOwners(st))
	add("notification-channel", "Notification channel", checkNotifications(st))
	add("http-checks", "HTTP checks", checkHealthChecks(st))
	add("redundant-replicas", "Redundant replicas", checkReplicas(st))
	add("redundant-servers", "Redundant servers", checkServers(st))
	add("failover-address", "Failover address", checkEntry(st, entry))
	add("database-standbys", "Database standbys", checkStandbys(st))
	add("database-connections", "Database connections", checkConnections(st))
	return all
}

func done(text string) *api.ChecklistItem {
	return &api.ChecklistItem{State: api.ChecklistDone, Text: text}
}

func open(text, risk, command string, apps ...cluster.AppName) *api.ChecklistItem {
	return &api.ChecklistItem{State: api.ChecklistOpen, Text: text, Risk: risk, Command: command, Apps: apps}
}

// maxNames keeps the text of an item short in a cluster with hundreds of apps.
const maxNames = 5

func list[T ~string](names []T) string {
	text := strings.Join(format.Strings(names[:min(len(names), maxNames)]), ", ")
	if len(names) > maxNames {
		text += fmt.Sprintf(" and %d more", len(names)-maxNames)
	}
	return text
}
