package releaseplan

import (
	"slices"

	"paas/api"
	"paas/builder/detect"
	"paas/cluster"
	"paas/store/command"
)

// manualSettings returns the manual settings of the app's next release.
func manualSettings(st *cluster.State, app *cluster.App, s api.DeploySettings) map[cluster.ProcessType]cluster.ManualSettings {
	all := cluster.CloneConfig(st.ManualSettingsOf(app))
	t := s.Apply(app.OwnBuildSettings()).Process()
	if own := s.Web(all[t]); own != (cluster.ManualSettings{}) {
		all[t] = own
	}
	return all
}

// keepSettings stores the settings of a deployment that no release holds for the next one: the build settings, and all
// others while no release has succeeded.
func (p *Plan) keepSettings(app *cluster.App, a Artifact, o Overrides) {
	build := o.Settings.Apply(app.OwnBuildSettings())
	if build != app.OwnBuildSettings() {
		p.Before = append(p.Before, command.UpdateApp{By: o.By, Name: app.Name, Build: &build})
		p.Warn(cluster.NewFix("to change them", "paas apps update --help").
			After("later builds also use these commands and this Dockerfile, even if the deployment fails"))
	}
	if before := app.Manual[build.Process()]; app.Current == 0 && o.Settings.Web(before) != before {
		p.Before = append(p.Before, command.AdjustProcess{By: o.By, App: app.Name, Type: build.Process(), Settings: o.Settings.Web(before)})
	}
	if line := build.StartCommand; line != "" && a.PromotedFrom != "" && !slices.Equal(detect.Argv(line), a.Processes[build.Process()].Command) {
		p.warn("the start command of %s is not used, because a promoted image keeps the one of %s", app.Name, a.PromotedFrom)
	}
}

// alreadyRuns reports whether a release has the images and the start command of a.
func alreadyRuns(r *cluster.Release, a Artifact) bool {
	same := func(t cluster.ProcessType) bool {
		return slices.Equal(r.Origin.Processes[t].Command, a.Processes[t].Command)
	}
	_, worked := r.Processes[cluster.ProcessWorker]
	_, works := a.Processes[cluster.ProcessWorker]
	sameCommand := r.Origin == nil || r.Declaration != nil || same(cluster.ProcessWeb) && same(cluster.ProcessWorker) && (worked || !works)
	return sameCommand && a.Image.Digest == r.Image.Digest && slices.Equal(a.Variants, r.Variants)
}
