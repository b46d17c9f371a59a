package services

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"paas/cluster"
)

// SettingNames returns the names of r.Settings, sorted.
func (r *Recipe) SettingNames() []string { return slices.Sorted(maps.Keys(r.Settings)) }

// Manages reports whether backups, replication or logins depend on a setting.
func (r *Recipe) Manages(name string) bool {
	return slices.ContainsFunc(strings.Fields(r.ManagedSettings), func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // the patterns have only stars
		return matches
	})
}

// WithSettings returns s, the service of the database db, with changed settings. An empty value restores the default. A
// setting that is unknown, invalid or too large for the plan is an error of KindInvalid, also if it is not changed.
func (r *Recipe) WithSettings(db cluster.AppName, s cluster.Service, plan Plan, changes map[string]string) (cluster.Service, error) {
	all := s.AllSettings()
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		setting, known := r.Settings[name]
		switch value, valid := setting.normalize(changes[name]); {
		case !known:
			return s, r.refuseSetting(db, name)
		case changes[name] == "":
			delete(all, name)
		case !valid:
			return s, cluster.Invalid("service", "%s cannot be %s", name, cluster.Quote(changes[name])).
				Because("valid values: %s", setting.Allowed()).WithFix("list the settings", "paas databases config %s --all", db)
		default:
			all[name] = value
		}
	}
	if _, large := r.Fitting(all, plan); large != nil {
		return s, cluster.Invalid("service", "%s=%s is too large for plan %s", large[0], all[large[0]], plan).
			Because("it can use at most %d%% of the memory", r.Settings[large[0]].Share).
			WithFixes(cluster.NewFix("choose a smaller value", "paas databases config %s %s=SIZE", db, large[0]),
				cluster.NewFix("or more memory", "paas databases scale %s --plan PLAN", db))
	}
	s.Settings, s.StartSettings = nil, nil
	for name, value := range all {
		group := &s.Settings
		if r.Settings[name].Restarts {
			group = &s.StartSettings
		}
		if *group == nil {
			*group = map[string]string{}
		}
		(*group)[name] = value
	}
	return s, nil
}

func (r *Recipe) refuseSetting(db cluster.AppName, name string) error {
	e := cluster.Invalid("service", "setting %s cannot be changed", cluster.Quote(name))
	switch near := cluster.Nearest(strings.ToLower(name), r.SettingNames()); {
	case name == "max_connections" && r.LimitsConnections:
		return e.Because("it is part of the plan").WithFix("change the limit", "paas databases scale %s --connections 100", db)
	case r.Manages(name):
		e = e.Because("backups, replication or logins depend on it")
	case len(near) > 0:
		e = e.Because("paas offers no such setting; nearest: %s", strings.Join(near, ", "))
	default:
		e = e.Because("paas offers no such setting for %s", Title(r.Kind))
	}
	return e.WithFix("list the settings", "paas databases config %s --all", db)
}

// Fitting returns the settings that a plan has enough memory for, and the sorted names of the others.
func (r *Recipe) Fitting(settings map[string]string, plan Plan) (fitting map[string]string, large []string) {
	fitting = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if r.Settings[name].fits(settings[name], plan) {
			fitting[name] = settings[name]
		} else {
			large = append(large, name)
		}
	}
	return fitting, large
}

// Restarts reports whether a database that runs a release must restart to get the settings of next. Besides
// StartSettings, the reason can be scripts from before paas had settings.
func (r *Recipe) Restarts(release *cluster.Release, next cluster.Service) bool {
	return !maps.Equal(next.InRelease(release).StartSettings, next.StartSettings) ||
		len(next.Settings) > 0 && !declares(release.Processes[next.Process()], "tunable")
}

// SettingsWarnings describes the stored settings of db that do not do what users expect with its current release. A failed
// restart leaves those that were meant for the next release.
func (r *Recipe) SettingsWarnings(db *cluster.App, release *cluster.Release) (warnings cluster.Fixes) {
	s := db.Service.InRelease(release)
	if r.Restarts(release, s) {
		warnings = append(warnings, cluster.NewFix("upgrade it", "paas databases upgrade %s", db.Name).
			After("%s runs the scripts of an older paas, which ignore its settings", db.Name))
	}
	plan := PlanOf(s, release)
	_, large := r.Fitting(s.Settings, plan)
	for _, name := range large {
		warnings = append(warnings, cluster.NewFix("lower it", "paas databases config %s %s=SIZE", db.Name, name).
			After("%s is too large for plan %s", name, plan))
	}
	if s.Cache && s.Settings["maxmemory-policy"] == "noeviction" {
		warnings = append(warnings,
			cluster.Fix{Text: string(db.Name) + " evicts nothing, but it is still a cache: paas does not protect its data by default"})
	}
	return warnings
}

// CheckStandby returns an error if the standby of db could not follow its primary with the settings of next.
func (r *Recipe) CheckStandby(db *cluster.App, next cluster.Service) error {
	for _, name := range slices.Sorted(maps.Keys(db.Service.StartSettings)) {
		setting := r.Settings[name]
		was, _ := setting.amount(db.Service.StartSettings[name])
		now, _ := setting.amount(cmp.Or(next.StartSettings[name], setting.Min))
		if db.Pair != nil && setting.StandbyNeeds && now < was {
			return cluster.Conflict("service", "%s cannot be lowered while %s has a standby", name, db.Name).
				Because("a standby needs at least the value of its primary").
				WithFix("remove the standby for this change", "paas databases standby %s off", db.Name)
		}
	}
	return nil
}

// SettingsInput returns the input of ApplySettings: a line "NAME user VALUE" or "NAME default VALUE" for each setting that
// needs no restart.
func (r *Recipe) SettingsInput(s cluster.Service) string {
	var lines strings.Builder
	for _, name := range r.SettingNames() {
		if value, set := s.Settings[name]; set {
			fmt.Fprintln(&lines, name, "user", value)
		} else if !r.Settings[name].Restarts {
			fmt.Fprintln(&lines, name, "default", r.Settings[name].Default)
		}
	}
	return lines.String()
}

var reportedRE = cluster.Pattern(`(?m)^([a-z][\w.-]{0,62}) (normal|local|ignored) ([ -~]{0,200})`)

// ParseSettings reads the output of ShowSettings in the database db. It returns the values of r.Settings, because others may
// be secret, and a sorted warning for each change by a client.
func (r *Recipe) ParseSettings(db cluster.AppName, output string) (current map[string]string, warnings cluster.Fixes) {
	current = map[string]string{}
	for _, line := range reportedRE().FindAllStringSubmatch(output, -1) {
		name, origin, fix := line[1], line[2], cluster.Fix{}
		if _, offered := r.Settings[name]; offered {
			current[name], fix = line[3], cluster.NewFix("instead, use the setting", "paas databases config %s %s=VALUE", db, name)
		} else if r.Manages(name) {
			fix.Text = "undo that, because backups, replication or logins depend on it"
		}
		switch origin {
		case "local":
			warnings = append(warnings, fix.After("%s %s", name, r.LocalChange))
		case "ignored":
			warnings = append(warnings, fix.After("the change of %s inside the database has no effect: paas overrides it", name))
		}
	}
	slices.SortFunc(warnings, func(a, b cluster.Fix) int { return strings.Compare(a.Text, b.Text) })
	return current, warnings
}
