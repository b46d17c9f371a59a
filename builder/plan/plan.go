package plan

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"paas/builder/detect"
	"paas/builder/plain"
	"paas/builder/recipe"
	"paas/builder/schema"
	"paas/cluster"
	"paas/cluster/format"
)

// App has the facts about an app that are not in its source.
type App struct {
	Name cluster.AppName
	// Detection is the version of the rules that its current release was built with, unless paas.toml names another. 0 is
	// the first.
	Detection int
	// Observed are the settings that paas has chosen in earlier builds.
	Observed cluster.ObservedSettings
	// URL is its public address, or "" if that is not known.
	URL string
	// Service is set if a Compose file describes the app.
	Service bool
	// Released, Linked and Mounts are set if it has a release, a link or a volume.
	Released, Linked, Mounts bool
	// DerivesCommon is set if its DATABASE_VARIABLES lists the group db.
	DerivesCommon bool
	// InProject is set if it belongs to a project, for which a push derives no variables from DATABASE_URL.
	InProject bool
	// Persistent has the paths at which it has a volume, and its kept paths. Only AdviseOnDjango reads them.
	Persistent []string
	// Database is the name of the linked database behind DATABASE_URL, and DatabaseEngine is "postgresql" or "mysql".
	// They are "" if that is not known.
	Database, DatabaseEngine string
	// Variables has the names in its config.
	Variables map[string]bool
	// JavaProfiles has the profiles that its config activates in Spring Boot or Quarkus, separated by commas.
	JavaProfiles string
}

// Plan is the result of Make.
type Plan struct {
	Settings detect.Settings
	Found    detect.Detection
	// Recipe is nil unless paas generates the Dockerfile.
	Recipe *recipe.Recipe
	// Detection is the version of the rules that were used, in the form of App.Detection.
	Detection int
	// Notes explain the decisions, and Warnings name what the author should look at.
	Notes, Warnings []string
	// Fixes has the commands of the warnings as data.
	Fixes cluster.Fixes
}

// Make plans the app whose files are fsys. Even after an error, the result has what was found until then.
func Make(fsys fs.FS, s detect.Settings, app App) (*Plan, error) {
	reader := detect.NewReader(fsys)
	p, err := decideAndCompare(reader, s, app)
	if err == nil && !app.Service {
		p.advise(fsys, app) // its searches also read files that are no settings
	}
	told := slices.Clone(p.Settings.Platform.Warnings)
	if err != nil {
		told = append(told, err.Error())
	}
	p.Warnings = append(p.Warnings, reader.Problems(told...)...)
	return p, err
}

// decideAndCompare is decide with the advice on a newer detection and on Dockerfiles.
func decideAndCompare(fsys fs.FS, s detect.Settings, app App) (*Plan, error) {
	s.Legacy, s.Observed = s.Manifest.Build.IsLegacy(app.Detection), app.Observed
	s.Host = app.hostname()
	p, err := decide(fsys, s, app)
	if s.Legacy && s.Manifest.Build.Detection == 0 && app.Released {
		s.Legacy = false
		if newer, refused := decide(fsys, s, app); refused == nil {
			p.offer(newer)
		}
	}
	if !app.Service && s.Manifest.Build.Method == detect.MethodAuto {
		err = p.adviseOnOtherDockerfiles(fsys, err)
	}
	if err == nil && !app.Service {
		p.Warnings = append(p.Warnings, p.Settings.DockerfileAdvice(fsys, p.Found)...)
	}
	return p, err
}

// advise adds the warnings that come from the app's code.
func (p *Plan) advise(fsys fs.FS, app App) {
	if p.Recipe != nil {
		fsys, _ = fs.Sub(fsys, p.Recipe.Dir()) // the recipe has read it
	}
	p.adviseOnData(fsys, app)
	p.adviseOnSchema(fsys, app)
	p.adviseOnDrops(fsys, app)
	p.adviseOnHost(fsys, app)
	p.adviseOnDjangoSource(fsys, app)
	p.adviseOnStreamlit(fsys, app)
	p.adviseOnBuilderVariables(app)
	p.adviseOnPublicVariables(fsys, app)
}

func decide(fsys fs.FS, s detect.Settings, app App) (p *Plan, err error) {
	s.Service = app.Service
	if s, err = s.WithPlatform(fsys); err != nil {
		return &Plan{Settings: s}, err
	}
	p = (&Plan{Settings: s, Warnings: slices.Clone(s.Platform.Warnings), Fixes: slices.Clone(s.Platform.Fixes)})
	if !s.Legacy {
		p.Detection = schema.LatestDetection
	}
	found, rival, err := recipe.Choose(fsys, s, app.Name)
	if err != nil {
		return p, err
	}
	p.Found = found
	if rival != "" {
		p.warn("%s", rival)
	}
	if preferred, note := s.PreferImageCommand(fsys, found); note != "" {
		p.Settings, p.Notes = preferred, append(p.Notes, note)
	}
	if s.AppJSON != nil {
		p.Warnings, p.Fixes = append(p.Warnings, s.AppJSON.Warnings...), append(p.Fixes, s.AppJSON.Fixes...)
	}
	if found.Method.Generated() {
		if p.Recipe, err = recipe.For(fsys, s, app.Name, found.Method); err != nil {
			return p, err
		}
		p.Settings = s.WithImplied(p.Recipe.Implied)
		if version := p.VersionNote(); version != "" {
			p.note("%s", version)
		}
		p.Notes, p.Warnings = append(p.Notes, p.Recipe.Notes...), append(p.Warnings, p.Recipe.Warnings...)
	} else if s.Manifest.Build.Command != "" {
		p.warn("the build command has no effect with method %q, only in a generated Dockerfile", found.Method)
	}
	if !app.Service {
		p.describeCommands()
		p.describePlatform()
	}
	return p, nil
}

// Headline describes the detection, with the version of its language if the recipe chooses one.
func (p *Plan) Headline() string {
	if p.Recipe == nil || p.Recipe.Release.Version == "" || p.Found.Method == detect.MethodSite {
		return p.Found.Headline()
	}
	return fmt.Sprintf("%s %s app (%s)", p.Found.Method.Language(), p.Recipe.Release.Version, p.Found.Reason)
}

// VersionNote returns the one of Notes that explains why the app gets its version of the language, or "".
func (p *Plan) VersionNote() string {
	if p.Recipe == nil {
		return ""
	}
	return p.Recipe.Release.Describe()
}

func (p *Plan) note(text string, args ...any) { p.Notes = append(p.Notes, fmt.Sprintf(text, args...)) }

func (p *Plan) warn(text string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(text, args...))
}

func (p *Plan) warnWithFix(f cluster.Fix) {
	p.Warnings, p.Fixes = append(p.Warnings, f.String()), append(p.Fixes, f)
}

// Start returns the command line of the web process, or "" if it is that of an image.
func (p *Plan) Start() string {
	if line := p.Settings.WebCommand(); line != "" || p.Recipe == nil {
		return line
	}
	return strings.TrimPrefix(strings.Join(p.Recipe.Start(), " "), "/bin/sh -c ")
}

func (p *Plan) describeCommands() {
	s, commands := p.Settings, p.Settings.CommandsByType()
	if line := s.Platform.Build; line != "" && s.Manifest.Build.Command != "" && p.Recipe != nil {
		p.note("the build runs: %s", plain.Line(s.Manifest.Build.Command))
	}
	switch start := p.Start(); {
	case start == "" || s.WebCommand() != "":
	case s.Observed.StartCommand != "":
		p.note("web runs: %s (observed in the last image, in place of %s)", plain.Line(s.Observed.StartCommand), plain.Line(start))
	default:
		p.note("web runs: %s", plain.Line(strings.TrimPrefix(start, "exec ")))
	}
	for _, t := range slices.Sorted(maps.Keys(commands)) {
		if origin := s.CommandOrigin(t); origin != detect.AppSettings { // those may have secrets, and readers of logs no access
			p.note("%s runs: %s (%s)", t, plain.Line(commands[t]), origin)
		}
	}
}

func (p *Plan) describePlatform() {
	var parts []string
	d, b := p.Settings.Platform, p.Settings.Manifest.Build
	if d.Port != 0 {
		parts = append(parts, fmt.Sprint("port ", d.Port))
	}
	if d.CheckPath != "" {
		parts = append(parts, "the health check "+d.CheckPath)
	}
	if d.Target != "" && b.Target == d.Target {
		parts = append(parts, "the stage "+d.Target)
	}
	if len(d.Args) > 0 && p.Found.Method == detect.MethodDockerfile {
		parts = append(parts, format.Count(len(d.Args), "build argument"))
	}
	if d.SinglePage {
		parts = append(parts, "index.html for unknown paths")
	}
	if parts = slices.Concat(parts, slices.Sorted(maps.Keys(d.Env)), d.Secrets); len(parts) > 0 {
		p.note("defaults from %s: %s", strings.Join(d.Files, ", "), strings.Join(parts, ", "))
	}
}

// offer tells the author what the latest rules would do differently.
func (p *Plan) offer(newer *Plan) {
	changes := slices.DeleteFunc(append([]string{newer.Found.Headline()}, newer.Notes...), func(line string) bool {
		return line == p.Found.Headline() || slices.Contains(p.Notes, line)
	})
	for _, t := range slices.Sorted(maps.Keys(p.Settings.CommandsByType())) {
		if newer.Settings.CommandsByType()[t] == "" {
			changes = append(changes, fmt.Sprintf("the Procfile's line for %s is ignored", t))
		}
	}
	if len(changes) > 0 {
		p.warn("this app is built as before; detection = %d under [build] in paas.toml would change this: %s",
			newer.Detection, strings.Join(changes, "; "))
	}
}

// Tree is like App.Tree for a new app.
func Tree(tree fs.FS, folder string, own cluster.BuildSettings) (*Plan, error) {
	return App{Name: "app", Detection: schema.LatestDetection, Observed: cluster.NewAppSettings()}.Tree(tree, folder, own)
}

// Tree is like Make for a folder of a repository. The folder is in the Place of the plan's Settings.
func (app App) Tree(tree fs.FS, folder string, own cluster.BuildSettings) (*Plan, error) {
	folder, err := detect.Folder(tree, folder)
	if err != nil {
		return &Plan{}, err
	}
	fsys, err := fs.Sub(tree, folder)
	if err != nil {
		return &Plan{}, fmt.Errorf("inspect directory %s: %w", folder, err)
	}
	s, err := detect.Read(fsys)
	if err != nil {
		return &Plan{}, err
	}
	s, _ = s.With(own) // the build shows the warnings
	s.Place = detect.Place{Tree: tree, Folder: folder}
	return Make(fsys, s, app)
}
