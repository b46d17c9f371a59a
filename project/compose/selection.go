package compose

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"paas/api"
	"paas/builder/detect"
	"paas/cluster"
	"paas/cluster/format"
)

// overrideFiles are in the order in which Docker Compose looks for one.
const overrideFiles = "compose.override.yml compose.override.yaml docker-compose.override.yml docker-compose.override.yaml"

// setting returns one of Docker Compose's own variables, or "".
func (l *loader) setting(name string) string {
	value, _ := l.lookupMarked(name)
	return l.tracer.conceal(value)
}

// findFiles returns the Compose files to merge.
func (l *loader) findFiles() (paths []string, err error) {
	if l.Content != nil {
		path := filepath.Join(l.Dir, l.DefaultName+".yaml")
		l.virtual[path], paths = l.Content, []string{path}
	}
	for _, name := range l.Files {
		paths = append(paths, resolve(l.Dir, name))
	}
	if len(paths) > 0 {
		return paths, nil
	}
	usual, source := l.firstFile(detect.ComposeFiles()), api.PlanNote{Key: "COMPOSE_FILE"}
	listed, err := l.listedFiles()
	paths = listed
	if listed == nil && usual != nil {
		paths = slices.Concat(usual, l.firstFile(strings.Fields(overrideFiles)))
		source = api.PlanNote{File: l.shown(paths[len(paths)-1])}
	}
	switch {
	case err != nil && l.confined:
	case paths == nil && l.confined:
		return nil, cluster.NotFound("compose", "no Compose file found").Because("the commit has no compose.yaml or docker-compose.yml").
			WithHint("commit one in the repository's root, or name another as COMPOSE_FILE in .env")
	case err == nil && paths == nil:
		return nil, cluster.NotFound("compose", "no Compose file found").Because("%s has no compose.yaml or docker-compose.yml", l.Dir).
			WithFixes(cluster.NewFix("name one", "paas apply --dry-run -f FILE"), cluster.NewFix("or start from a template", "paas templates"))
	case slices.Equal(paths, usual):
	case usual != nil && l.isLegacyFile(usual):
		source.Text = "ignored, because " + legacyReason
		l.Notes = append(l.Notes, source.WithFix("to use it", "%s", l.planCommand(paths)))
		return usual, nil
	case listed == nil:
		source.Text = "merged, as in Docker Compose"
		l.Notes = append(l.Notes, source.WithFix("if it is for development", "%s", l.planCommand(usual)))
	default:
		l.listed = listed
	}
	return paths, err
}

// firstFile returns the path of the first of names that exists in the current directory, or nil.
func (l *loader) firstFile(names []string) []string {
	for _, name := range names {
		if path := filepath.Join(l.Dir, name); l.needsReading(path) {
			return []string{path}
		}
	}
	return nil
}

func (l *loader) planCommand(paths []string) string {
	command := "paas apply --dry-run"
	for _, path := range paths {
		command += " -f " + format.ShellQuote(l.shown(path))
	}
	return command
}

// listedFiles returns the files of COMPOSE_FILE, also with an error. A downloaded .env can set that variable, so the
// directory of the first file, which becomes the project's, must be readable already.
func (l *loader) listedFiles() (paths []string, err error) {
	probe := newLoader(l.Options)
	probe.root = l.Dir
	probe.findReadable()
	if err = probe.readVariables(); err != nil {
		return nil, err
	}
	for name := range strings.SplitSeq(probe.setting("COMPOSE_FILE"), cmp.Or(probe.setting("COMPOSE_PATH_SEPARATOR"), string(filepath.ListSeparator))) {
		if name == "" {
			continue
		}
		if err := l.confineReference("COMPOSE_FILE", l.Dir, resolve(".", name)); err != nil {
			return nil, err
		}
		paths = append(paths, resolve(l.Dir, name))
	}
	if i := slices.IndexFunc(paths, func(path string) bool { return !l.isFile(path) }); i >= 0 {
		return paths, cluster.NotFound("compose", "file %s not found", l.shown(paths[i])).Because("COMPOSE_FILE names it").
			WithFix("correct that variable, or name the files", "paas apply --dry-run -f FILE")
	}
	if paths != nil {
		_, _, err = probe.admit(filepath.Dir(paths[0]))
	}
	return paths, err
}

// isLegacyFile reports whether files name a project that ignores further files. Those could give it another name.
func (l *loader) isLegacyFile(files []string) bool {
	probe := newLoader(l.Options)
	probe.Files = files
	_, err := probe.read()
	return err == nil && probe.findName() == nil && !cluster.ComposeFileSelection.AppliesTo(l.Deployed.revision(probe.Project.Name))
}

// readVariables reads the project's env files.
func (l *loader) readVariables() error {
	files, dirs := l.EnvFiles, []string{l.root}
	if l.listed != nil { // the .env that has selected the files overrides the one next to them
		dirs = slices.Compact([]string{l.root, l.Dir})
	}
	for _, dir := range dirs {
		if path := filepath.Join(dir, ".env"); len(l.EnvFiles) == 0 && (l.isolated || l.needsReading(path)) {
			files = append(files, path)
		}
	}
	for _, path := range files {
		env, err := l.readEnv(resolve(l.Dir, path), nil)
		if err != nil {
			return err
		}
		maps.Copy(l.env, env)
		l.listFile("", resolve(l.Dir, path), "variables")
	}
	return nil
}

// activeProfiles returns the profiles of the command line, or else those of COMPOSE_PROFILES.
func (l *loader) activeProfiles() []string {
	listed := strings.Fields(strings.ReplaceAll(l.setting("COMPOSE_PROFILES"), ",", " "))
	if len(l.Profiles) > 0 || len(listed) == 0 {
		return l.Profiles
	}
	if !l.follows(cluster.ComposeFileSelection) {
		l.Notes = append(l.Notes, api.PlanNote{Key: "COMPOSE_PROFILES", Text: "ignored, because " + legacyReason}.
			WithFix("to include a profile", "paas apply --dry-run --profile NAME"))
		return nil
	}
	return listed
}

// reviewSettings reports the variables of Docker Compose that select files which paas does not read.
func (l *loader) reviewSettings() {
	list := &l.Refusals
	if !l.follows(cluster.ComposeStrictKeys) {
		list = &l.Notes
	}
	if l.isolated && strings.Contains(l.setting("COMPOSE_FILE"), cmp.Or(l.setting("COMPOSE_PATH_SEPARATOR"), ":")) {
		*list = append(*list, api.PlanNote{Key: "COMPOSE_FILE", Text: "it names several files, and only one can be pasted",
			Hint: "merge them and remove the variable, or run paas apply in the project's directory"})
	}
	for _, name := range []string{"COMPOSE_ENV_FILES", "COMPOSE_DISABLE_ENV_FILE"} {
		if value, _ := l.Lookup(name); value != "" && !among("0 false", value) && len(l.EnvFiles) == 0 {
			*list = append(*list, api.PlanNote{Key: name, Text: "it is not supported"}.WithFix("name the files", "paas apply --dry-run --env-file FILE"))
		}
	}
}
