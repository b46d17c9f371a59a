package services

import (
	"cmp"
	"fmt"
	"strings"

	"paas/cluster"
)

// ParseAssignments reads the changes for Recipe.WithSettings from texts like "work_mem=16MB".
func ParseAssignments(db cluster.AppName, all []string) (map[string]string, error) {
	changes := map[string]string{}
	for _, text := range all {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, cluster.Invalid("service", "%s has no value", cluster.Quote(text)).
				Because("write KEY=VALUE, or KEY= for the default").WithFix("list the settings", "paas databases config %s --all", db)
		}
		changes[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	return changes, nil
}

// SettingsPreview describes a change of settings for users.
type SettingsPreview struct {
	Changes  []string `json:"changes"`
	Restarts bool     `json:"restarts"`
	Effect   string   `json:"effect"`
}

// PreviewSettings checks changes for a database with its current release, which is nil before its first start.
func (r *Recipe) PreviewSettings(db *cluster.App, release *cluster.Release, changes map[string]string) (*SettingsPreview, error) {
	if release == nil {
		return nil, cluster.Conflict("no_release", "%s has not started yet", db.Name).WithFix("see its state", "paas ps -a %s", db.Name)
	}
	next, err := r.WithSettings(db.Name, *db.Service, PlanOf(*db.Service, release), changes)
	if err != nil {
		return nil, err
	}
	p := &SettingsPreview{Changes: db.Service.SettingChanges(next), Restarts: r.Restarts(release, next),
		Effect: fmt.Sprintf("%s does not restart.", db.Name)}
	if p.Restarts {
		p.Effect = fmt.Sprintf("%s restarts, which closes its connections. If it fails to start, the settings that need a restart are reverted.", db.Name)
	}
	return p, cmp.Or(r.CheckStandby(db, next), db.NoUpgrade("no setting was changed"))
}
