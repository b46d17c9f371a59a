package recipe

import (
	"cmp"

	"paas/builder/detect"
	"paas/cluster"
)

var shebangRE = cluster.Pattern(`^#!.*\b(zsh|ksh|fish)\b`)

// planShell runs the source as it is on Debian.
func planShell(src source) (*Recipe, error) {
	var start []string
	packages, shell := []string{"ca-certificates", "curl"}, firstMatch(shebangRE(), src.text(detect.StartScript))
	if shell != "" {
		packages = append(packages, shell)
	}
	if !src.settings.DefinesWeb() {
		start = []string{cmp.Or(shell, "bash"), detect.StartScript}
		if !detect.IsFile(src, detect.StartScript) {
			return nil, detect.NoStartCommand("detect").Because("found no %s", detect.StartScript).
				WithHint(`add it, or a Procfile with a line such as "web: ./server"`)
		}
	}
	stage := func(d *dockerfile) {
		d.lastStage(d.Base.Run, packages...)
		d.createAppFolder(1000)
		d.line("WORKDIR /app")
		d.line("COPY --chown=1000:1000 . .")
	}
	return &Recipe{Bases: []Base{{Run: debianImage}}, test: stage, write: func(d *dockerfile) {
		stage(d)
		d.runBuildCommand()
		d.line("ENV HOME=/app")
		d.line("USER 1000:1000")
		d.start(start)
	}}, nil
}
