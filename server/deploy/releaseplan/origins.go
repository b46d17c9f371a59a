package releaseplan

import (
	"cmp"
	"slices"

	"paas/cluster"
)

// MarkOverrides sets Secret.Overrides in those values of a user's command that replace the ones of a Compose file.
func MarkOverrides(st *cluster.State, app *cluster.App, set map[string]cluster.Secret) {
	if app == nil || !st.Supports(cluster.LevelOrigins) {
		return
	}
	stated := st.FileKeys(app)
	for key, value := range set {
		value.Overrides = app.Config[key].Overrides || slices.Contains(stated, key)
		set[key] = value
	}
}

// TrafficWarnings names the rules of an app's file that do not apply, because a command has restricted the app in their place.
func TrafficWarnings(st *cluster.State, app *cluster.App) (warnings cluster.Fixes) {
	file, rules := st.FileTraffic(app), app.Traffic
	if file == nil || rules == nil {
		return nil
	}
	ignored := func(key, setting string) {
		warnings = append(warnings, cluster.Details(key+" in the file has no effect, because a command has set "+setting,
			"paas traffic -a %s", app.Name))
	}
	if len(file.Allow) > 0 && !slices.Equal(file.Allow, rules.Allow) {
		ignored("allow", "the allowlist")
	}
	if file.SignIn && !slices.Equal(file.Except, rules.Except) {
		ignored("except", "sign-in")
	}
	return warnings
}

// LacksFileRestrictions reports whether a command has lifted a restriction that the app's file states. The next release
// restores it.
func LacksFileRestrictions(st *cluster.State, app *cluster.App) bool {
	file, rules := st.FileTraffic(app), cmp.Or(app.Traffic, &cluster.TrafficRules{})
	return file != nil && (file.SignIn && !rules.SignIn || len(file.Allow) > 0 && len(rules.Allow) == 0 || len(rules.Lifted(file)) > 0)
}
