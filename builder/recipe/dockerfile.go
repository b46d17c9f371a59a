package recipe

import (
	"fmt"
	"strings"

	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/shellenv"
)

// dockerfile accumulates the instructions of a Dockerfile.
type dockerfile struct {
	Options
	system    system
	command   Step     // see buildCommand
	node      *assets  // is nil unless command needs Node, and the stage lacks it
	member    string   // see Recipe
	web       []string // the command of the image, once it is written
	text      strings.Builder
	steps     []Step
	versioned bool // the stage has CONFIG_VERSION
	stage     stage
	ended     map[string]stage // by name
}

// line writes an instruction. An empty line separates stages.
func (d *dockerfile) line(format string, args ...any) {
	instruction := fmt.Sprintf(format, args...)
	if d.GitHistory {
		d.trackHistory(instruction)
	}
	d.text.WriteString(instruction + "\n")
}

// from begins a stage. name is "" for the last stage.
func (d *dockerfile) from(image, name string) {
	if d.text.Len() > 0 {
		d.endStage()
		d.line("")
	}
	d.versioned = false
	if name == "" {
		d.line("FROM %s", image)
	} else {
		d.line("FROM %s AS %s", image, name)
	}
	d.beginStage(image, name)
}

// run writes a step with the given cache folders.
func (d *dockerfile) run(s Step, caches ...string) { d.step(s, "", "", caches) }

const (
	// configArg is the build argument that changes with the app's config.
	configArg = "CONFIG_VERSION"
	// LoadConfig is the prefix of commands that see the app's config. It exports the config as environment variables,
	// if the build has any.
	LoadConfig = "set -a; [ ! -e /run/secrets/config ] || . /run/secrets/config; set +a; "
)

// runWithConfig writes a step that sees the app's config as environment variables.
func (d *dockerfile) runWithConfig(s Step, caches ...string) {
	if !d.Config || d.Classic {
		d.run(s, caches...)
		return
	}
	if !d.versioned {
		d.line("ARG " + configArg)
		d.versioned = true
	}
	if s.Script == "sh -c "+format.ShellQuote(s.Command) { // the app's build command has a shell of its own
		s.Script = "sh -c " + format.ShellQuote(shellenv.Restore(s.Command, d.Lost))
	} else {
		s.Script = shellenv.Restore(s.Script, d.Lost)
	}
	d.step(s, LoadConfig, "--mount=type=secret,id=config", caches)
}

// buildCommand returns the step for the app's own build command. Its script is "" if there is none. The quotes keep it from
// being read as options of RUN.
func (s source) buildCommand() Step {
	if line := s.settings.Manifest.Build.Command; line != "" {
		return own("sh -c " + format.ShellQuote(line)).as(line)
	}
	return Step{}
}

// hasBuildCommand reports whether the app has its own build command.
func (s source) hasBuildCommand() bool { return s.settings.Manifest.Build.Command != "" }

// runBuildCommand writes the app's own build command, if it has one.
func (d *dockerfile) runBuildCommand() {
	if d.node != nil {
		d.node.node(d)
	}
	if d.command.Script != "" {
		d.runWithConfig(d.command)
	}
}

// install writes a step that fetches packages. Packages may run their own scripts in this step, so it sees the config
// only if that is needed: see Options.InstallConfig, or named is set because the app's files refer to its variables.
func (d *dockerfile) install(s Step, named bool, caches ...string) {
	if d.InstallConfig || named {
		d.runWithConfig(s, caches...)
		return
	}
	if len(d.Switches) > 0 {
		s.Script = "export " + strings.Join(d.Switches, " ") + "; " + s.Script
	}
	d.run(s, caches...)
}

// step writes every RUN instruction. prefix precedes the script.
func (d *dockerfile) step(s Step, prefix, mount string, caches []string) {
	var mounts []string
	if mount != "" {
		mounts = append(mounts, mount)
	}
	for _, c := range caches {
		mounts = append(mounts, "--mount=type=cache,target="+c)
	}
	if d.Classic {
		mounts = nil
	}
	if d.stage.history != "" {
		s.Script = useHistory.Replace(s.Script)
	}
	d.steps = append(d.steps, s)
	d.line("RUN %s", strings.Join(append(mounts, prefix+s.instruction()), " \\\n    "))
}

// collected is where collectApp leaves the app. Results are not at the root, because BuildKit lists the whole parent
// directory of what is copied from a stage.
const collected = "/result/out"

// collectApp copies the current directory, without the Git history and the excluded paths.
func collectApp(excluded ...string) Step {
	script := "mkdir -p " + collected + " && tar -cf - --anchored --exclude=./.git"
	for _, name := range excluded {
		script += " --exclude=./" + name
	}
	return housekeeping("Collecting the built files", script+" . | tar -xf - -C "+collected)
}

// createAppFolder makes the app's folder writable by the app's user. WORKDIR alone would create it as root.
func (d *dockerfile) createAppFolder(user int) {
	d.run(housekeeping("Creating the app's directory", fmt.Sprintf("install -d -o %d -g %[1]d /app", user)))
}

// start writes the end of every image that runs a program of the app.
func (d *dockerfile) start(command []string) {
	d.line("ENV PORT=%d", cluster.DefaultPort)
	d.line("EXPOSE %d", cluster.DefaultPort)
	d.web = command
	if len(command) > 0 {
		d.line("CMD %s", jsonArray(command))
	}
}

// site writes the last stage of a static site from a folder of the stage "build". Without Options.SiteServer, Caddy
// serves the files.
func (d *dockerfile) site(folder string, fallback bool) {
	if d.SiteServer != "" {
		d.files("--from=build "+folder, fallback)
		return
	}
	try := "{path} {path}.html {path}/index.html"
	if fallback {
		try += " /index.html"
	}
	d.from("caddy:2", "")
	d.line("COPY --from=build %s/ /site/", folder)
	d.run(housekeeping("Configuring the file server",
		`printf ':{$PORT}\nroot * /site\nencode\ntry_files `+try+`\nfile_server\n' >/etc/caddy/Caddyfile`))
	d.start(nil)
}

// files writes the stage of the built-in site server. The server prepares the files itself: it compresses them, and
// reports lines of _redirects and _headers that have no effect.
func (d *dockerfile) files(source string, fallback bool) {
	d.from(d.SiteServer, "")
	d.line("COPY %s/ /site/", source)
	if !d.Finished {
		d.line("USER 0:0") // BuildKit looks for a user without a group in /etc/passwd
		d.run(minor("Preparing the site's files", `["/paas", "finish-static"]`))
		d.line("USER 65534:65534")
	}
	if fallback {
		d.line("ENV SITE_FALLBACK=index.html")
	}
}

// jsonArray formats words in the exec form of a Dockerfile.
func jsonArray(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(w) + `"`
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}
