package diagnosis

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/scheduler"
	"paas/services"
)

// maxPorts and maxVariables limit what one failure offers.
const maxPorts, maxVariables = 3, 5

// SourceOverrides is the warning for a fix of a setting that the source has.
const SourceOverrides = "also change this setting in paas.toml, or the next deployment brings the old value back"

// FailedType returns the process type that made a deployment fail. It is web if no single replica did.
func FailedType(x *cluster.Deployment) cluster.ProcessType {
	name, _, _ := strings.Cut(cmp.Or(x.Failure, &cluster.Failure{}).Instance, ".")
	return cmp.Or(cluster.ProcessType(name), cluster.ProcessWeb)
}

// OfDeployment returns the fixes of a deployment, the likeliest first. log has the last lines of what failed. A database, a
// review app and a Compose service have none, because their settings come from elsewhere.
func OfDeployment(st *cluster.State, x *cluster.Deployment, log []string) (fixes []api.Fix) {
	app, f := st.LookupApp(x.App), x.Failure
	r, err := st.Release(x.App, x.Release)
	if err != nil || f == nil || x.State != cluster.DeploymentFailed || app.Service != nil || app.Child != nil || r.Declaration != nil {
		return nil
	}
	retry, text := fmt.Sprintf("paas rollback %s --again -a %s", r.Version, app.Name), strings.Join(log, "\n")
	ports := slices.DeleteFunc(f.Symptom.OtherPorts(), isAuxiliary)
	for _, port := range ports[:min(len(ports), maxPorts)] {
		fixes = append(fixes, api.Fix{Kind: api.FixPort, Title: fmt.Sprint("Use port ", port), Port: port,
			Commands: []string{fmt.Sprint(retry, " --port ", port)}})
	}
	if f.Code == "rollout.oom" && !f.Symptom.Evicted || f.Symptom.OutOfMemory || outOfMemoryRE().MatchString(text) {
		if more := 2 * r.Processes[FailedType(x)].MemoryBytes; scheduler.NeverFits(st, cluster.Process{MemoryBytes: more}) == nil {
			fixes = append(fixes, api.Fix{Kind: api.FixMemory, Title: "Retry with " + format.Bytes(more), MemoryBytes: more,
				Commands: []string{fmt.Sprintf("%s --memory %dM", retry, more>>20)}})
		}
		return fixes
	}
	if len(fixes) > 0 || !slices.Contains([]string{"rollout.crashed", "rollout.unhealthy", "release.failed", "live.crashed"}, f.Code) {
		return fixes
	}
	if fix, ok := addDatabase(st, app, r, text); ok {
		fix.Title += " and retry"
		if app.Current != 0 { // otherwise the link retries
			fix.Commands = append(fix.Commands, retry)
		}
		fixes = append(fixes, fix)
	}
	if ranNoServer(f) || noProgramRE().MatchString(text) {
		fixes = append(fixes, startCommand(app.Name))
	}
	missing := missingVariables(text, r.Config)
	return append(fixes, api.Fix{Kind: api.FixVariables, Title: "Edit variables and retry", Variables: missing,
		Commands: []string{retry + " --env " + append(slices.Clone(missing), "KEY")[0] + "=VALUE"}})
}

// ranNoServer reports whether a command could not be executed, or ended without an error although it should keep running.
func ranNoServer(f *cluster.Failure) bool {
	crashed := f.Code == "rollout.crashed" || f.Code == "live.crashed"
	return f.ExitCode == 126 || f.ExitCode == 127 || f.ExitCode == 0 && crashed && !f.Symptom.NotStarted
}

// OfBuild returns the fixes of a build that has failed. failure may quote the output of its tools.
func OfBuild(app *cluster.App, cause cluster.Cause, failure string) []api.Fix {
	update := "paas apps update -a " + string(app.Name)
	switch {
	case app.Service != nil || app.Child != nil || app.Project != nil:
		return nil
	case cause == cluster.CauseRehearsal: // no build setting repairs a migration
		return nil
	case cause == cluster.CauseNoStartCommand:
		return []api.Fix{startCommand(app.Name)}
	case cause == cluster.CauseUnknownAppType:
		return []api.Fix{{Kind: api.FixSettings, Title: "Choose the directory or Dockerfile", Commands: []string{update + " --folder DIR"}}}
	}
	fixes := []api.Fix{{Kind: api.FixSettings, Title: "Edit build settings", Commands: []string{update + " --help"}},
		{Kind: api.FixVariables, Title: "Edit variables and retry", Variables: missingVariables(failure, app.Config),
			Commands: []string{"paas config set KEY=VALUE -a " + string(app.Name)}}}
	if len(fixes[1].Variables) > 0 {
		slices.Reverse(fixes)
	}
	return fixes
}

func startCommand(app cluster.AppName) api.Fix {
	return api.Fix{Kind: api.FixSettings, Title: "Set the start command",
		Commands: []string{fmt.Sprintf("paas apps update -a %s --command COMMAND", app)}}
}

// Hint returns the commands of fixes as the fixes of an error.
func Hint(fixes []api.Fix) (all cluster.Fixes) {
	for _, f := range fixes {
		text := strings.ToLower(f.Title[:1]) + f.Title[1:]
		if f.Kind == api.FixSettings {
			text += " for the next deployment"
		}
		for _, command := range f.Commands {
			all, text = append(all, cluster.Fix{Text: text, Command: command}), "then"
		}
	}
	return all
}

var (
	outOfMemoryRE = cluster.Pattern(`r[au]n out of memory|heap out of memory|OutOfMemoryError|\bMemoryError`)
	noProgramRE   = cluster.Pattern(`(?m)exited with code (0|126|127)\b|executable file not found|Cannot find module '/app/[^']*'$|can't open file`)
	complaintRE   = cluster.Pattern(`(?i)not (set|defined|found|provided|configured)|missing|required|must|unset|undefined|KeyError|is empty`)
	variableRE    = cluster.Pattern(`\b[A-Z][A-Z0-9]*(_[A-Z0-9]+)+\b|\b[A-Z]{3,}( is| must)\b`)

	postgresRE = cluster.Pattern(`(?i)DATABASE_URL|[:. ]5432\b|psycopg2?\.OperationalError|PG::ConnectionBad`)
	mongodbRE  = cluster.Pattern(`MONGODB_URI|:27017\b`)
	mysqlRE    = cluster.Pattern(`(?i)MYSQL_URL|:3306\b|mysqld?\.sock|connect to (local )?MySQL`)
	valkeyRE   = cluster.Pattern(`REDIS_URL|:6379\b`)
)

// missingVariables returns the names that lines with a complaint have, and config does not.
func missingVariables(text string, config map[string]cluster.Secret) (names []string) {
	for line := range strings.Lines(text) {
		for _, match := range variableRE().FindAllString(line, -1) {
			name, _, _ := strings.Cut(match, " ")
			_, set := config[name]
			errorCode := strings.HasPrefix(name, "ERR_") || strings.HasSuffix(name, "_NOT_FOUND")
			if !set && !errorCode && complaintRE().MatchString(line) && cluster.ValidateConfigKey(name) == nil && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names[:min(len(names), maxVariables)]
}

// addDatabase offers the database that text misses, unless the app has the variable that its link would set.
func addDatabase(st *cluster.State, app *cluster.App, r *cluster.Release, text string) (api.Fix, bool) {
	for _, db := range []struct {
		kind string
		sign *regexp.Regexp
	}{{"mongodb", mongodbRE()}, {"mysql", mysqlRE()}, {"postgres", postgresRE()}, {"valkey", valkeyRE()}} {
		recipe, err := services.Find(db.kind)
		if err != nil || !db.sign.MatchString(text) || r.Config[recipe.Variable].Box != nil || app.Config[recipe.Variable].Box != nil {
			continue
		}
		name := services.NameFor(app.Name, db.kind, func(name cluster.AppName) bool {
			return st.LookupApp(name) != nil || len(slices.Collect(st.VolumesOf(name))) > 0
		})
		return api.Fix{Kind: api.FixDatabase, Title: "Add " + services.Title(db.kind), Engine: db.kind, Database: name,
			Commands: []string{fmt.Sprintf("paas databases create %s %s", db.kind, name), fmt.Sprintf("paas links add %s %s", app.Name, name)}}, true
	}
	return api.Fix{}, false
}
