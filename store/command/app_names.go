package command

import (
	"slices"

	"paas/cluster"
)

// checkOlderServers refuses the names that servers below cluster.LevelAllAppNames reserve. All servers must reach the same
// result for a log entry, so it runs when the command is applied.
func checkOlderServers(s *cluster.State, name cluster.AppName) error {
	reserved := []cluster.AppName{"api", "dashboard", "git", "paas", "registry", "www"}
	if s.Supports(cluster.LevelAllAppNames) || !slices.Contains(reserved, name) {
		return nil
	}
	return cluster.Invalid("app_name", "app name %s is not available yet", name).
		Because("earlier versions of paas reserve it, and not all servers have been upgraded").
		WithFix("choose another name, or upgrade them", "paas cluster upgrade")
}
