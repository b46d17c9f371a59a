package compose

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	composeloader "github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"paas/api"
	"paas/builder/source"
	"paas/cluster"
)

// Options selects the files of a project.
type Options struct {
	// Dir is the absolute path of the current directory.
	Dir string
	// Files are merged in order. Without any, the usual file in Dir is read, unless Content is set.
	Files   []string
	Content []byte
	// EnvFiles replace the project's .env.
	EnvFiles []string
	// Name replaces the project's name. DefaultName replaces that of its directory.
	Name, DefaultName string
	Profiles, Skip    []string
	// WebDomains are added to x-paas.domains of the main public service.
	WebDomains []cluster.Hostname
	// AllowUnset accepts unset variables as empty. PathsAsVolumes replaces the host's data directories with volumes.
	AllowUnset, PathsAsVolumes bool
	Deployed                   Deployed
	// ManagedDatabases replaces database images with managed databases. It is refused if none of them allows that.
	ManagedDatabases bool
	// ExtraFiles has the text of files next to Content, by relative path. Only LoadText uses it.
	ExtraFiles map[string]string
	// Lookup reads the environment.
	Lookup func(name string) (string, bool)
	// SecretLookup makes each value of Lookup a secret, whatever its name, because it comes from encrypted storage.
	SecretLookup bool
	// AllowRead names the files and directories outside the project's directory that it may read.
	AllowRead []string
	// Home is the user's home directory. It is not readable just because it is the current directory.
	Home string
	// CommandLine is the user's command, for hints that add a flag to it.
	CommandLine string

	// isolated is set if no file may be read from the disk.
	isolated bool
	// offers is set if the plan offers managed databases, and keeps those that were accepted earlier.
	offers bool
	// confined is set if only files below Dir may be read.
	confined bool
	// dotenv is the text of the .env file of an isolated project.
	dotenv []byte
}

// Result is a translated project.
type Result struct {
	Project api.Project
	// Notes name what is ignored or changed. The project must not be applied if there are Refusals.
	Notes, Refusals []api.PlanNote
	// Offers names the services that Options.ManagedDatabases would replace. Only LoadText looks for them.
	Offers []string
	// Contexts has the build context of each service with a build.
	Contexts map[string]source.Upload
	// Archives has the file of each service with x-paas.archive, unless it is missing.
	Archives map[string]ImageArchive
	// LocalFiles lists what was read, besides the Compose files that the user has selected.
	LocalFiles []LocalFile

	loader *loader
	// selected is set if an option or COMPOSE_PROJECT_NAME has named the project.
	selected bool
}

// Locate adds the file and line to a note from the server, and the file's message for an unset variable.
func (r *Result) Locate(n api.PlanNote) api.PlanNote {
	if name := r.loader.refusedVariable(n); name != "" {
		unset := r.loader.unsetNote(name)
		n.Text, n.Hint, n.Fixes = unset.Text, unset.Hint, unset.Fixes
	}
	if n.File == "" && n.Service != "" {
		n.File, n.Line = r.loader.locate(n.Service, n.Key)
	}
	return n
}

// loader is one call of Load.
type loader struct {
	Options
	Result
	// root is the project's directory, and documents are its files.
	root      string
	documents []*document
	// listed has the files that COMPOSE_FILE has selected.
	listed []string
	// readable has the paths at and below which files may be read, and outside those that were refused.
	readable, outside []string
	// visited identifies the includes that have been read.
	visited map[[sha256.Size]byte]bool
	// virtual holds the files that are not on disk, by absolute path.
	virtual map[string][]byte
	// env has the variables of env files and templates with their marks, and defaults those of shareDefaults.
	env, defaults map[string]string
	// given has the variables in use that the environment or an env file sets, with their marks.
	given map[string]string
	// variables describes the placeholders. secrets has the values of the variables in use that look secret.
	variables map[string]api.ServiceVariable
	secrets   map[string]string
	// unset has the variables that are used without a value or a default, and required the message of each ${NAME:?message}.
	// inCommands is the result of findCommandVariables.
	unset, inCommands map[string]bool
	required          map[string]string
	// routes are the public ports that a template declares.
	routes []route
	// templateEnv is the .env of a Dokploy template; nil without one.
	templateEnv map[string]string

	budget *budget
	// includedEnv has the variables of the env files of includes. They are only used to measure the project.
	includedEnv map[string]string

	tracer *tracer
	// substituted is the last result of substitute, with its marks.
	substituted string
	// includedMarks restores the marks of a variable of an include, by its name and value.
	includedMarks map[[2]string]string
	// secretSources is the result of findSecretSources, and commands has the words for each handle of deferCommand.
	secretSources map[string]bool
	commands      map[string][]word

	model    *types.Project
	services []*service
	// volumes maps the name of each volume to its source in the file, to find collisions.
	volumes map[cluster.VolumeName]string
	digests map[string]contextDigest
	scanned map[string]scannedArchive // by path
	// writable and middlewares are the results of writablePaths and definedMiddlewares.
	writable    []string
	middlewares map[string]restriction
}

func newLoader(o Options) *loader {
	l := &loader{Options: o, virtual: map[string][]byte{}, env: map[string]string{}, defaults: map[string]string{},
		variables: map[string]api.ServiceVariable{}, secrets: map[string]string{}, volumes: map[cluster.VolumeName]string{},
		digests: map[string]contextDigest{}, budget: fileBudget(), includedEnv: map[string]string{}, visited: map[[sha256.Size]byte]bool{},
		tracer: newTracer(), includedMarks: map[[2]string]string{}, secretSources: map[string]bool{}, commands: map[string][]word{},
		unset: map[string]bool{}, inCommands: map[string]bool{}, required: map[string]string{}, given: map[string]string{}}
	if o.isolated {
		l.virtual[filepath.Join(o.Dir, ".env")], l.budget = o.dotenv, textBudget()
		for name, text := range o.ExtraFiles {
			l.virtual[filepath.Join(o.Dir, name)] = []byte(text)
		}
	}
	if o.confined {
		l.budget = textBudget()
		l.budget.message = "the project is too large to apply from a commit"
	}
	l.Contexts, l.Result.loader = map[string]source.Upload{}, l
	l.Archives, l.scanned = map[string]ImageArchive{}, map[string]scannedArchive{}
	return l
}

// Load reads and translates a project. It returns an error if the files cannot be read as a Compose project.
func Load(ctx context.Context, o Options) (r *Result, err error) {
	logrus.SetOutput(io.Discard) // compose-go warns of what the notes cover
	l := newLoader(o)
	defer func() {
		if l.budget.err != nil {
			r, err = nil, l.budget.err
		}
		l.completeHints(err)
	}()
	details, err := l.read()
	if err == nil {
		err = l.findName()
	}
	if err == nil {
		l.Project.Revision = l.Deployed.revision(l.Project.Name)
		l.findCommandVariables()
		err = l.readIncludes()
	}
	if err == nil {
		err = l.measureServices()
	}
	if err != nil {
		return nil, err
	}
	keys, err := l.load(ctx, details)
	if err != nil {
		return l.explain(err)
	}
	if err := cmp.Or(l.Project.Name.Validate(), l.selectServices(keys)); err != nil {
		return nil, err
	}
	l.translate(ctx)
	l.reviewTopLevel()
	l.reviewSettings()
	l.noteEmptied()
	l.Project.File = l.storedFile()
	return &l.Result, ctx.Err()
}

// read parses the Compose files, the env files and a template's settings.
func (l *loader) read() (details types.ConfigDetails, err error) {
	paths, err := l.findFiles()
	if err != nil {
		return details, err
	}
	l.root = filepath.Dir(paths[0])
	l.findReadable()
	details = types.ConfigDetails{WorkingDir: l.root, Environment: types.Mapping{}}
	for _, path := range paths {
		d, err := l.parse(path)
		if err != nil {
			return details, err
		}
		l.shareDefaults(d)
		l.findSecretSources(d)
		content, err := d.content()
		if err != nil {
			return details, err
		}
		details.ConfigFiles = append(details.ConfigFiles, types.ConfigFile{Filename: path, Content: content})
	}
	if err := l.readDokploy(); err != nil {
		return details, err
	}
	for _, path := range l.listed {
		l.listFile("", path, "COMPOSE_FILE")
	}
	return details, l.readVariables()
}

// findName sets the project's name. The paths of includes can use it, so it is needed before compose-go runs.
func (l *loader) findName() error {
	name, _ := l.lookupMarked("COMPOSE_PROJECT_NAME")
	if l.Project.Name = cluster.ProjectName(cmp.Or(l.Name, l.tracer.conceal(name))); l.Project.Name != "" {
		l.selected = true
		return l.Project.Name.Validate()
	}
	for _, d := range l.documents {
		for _, root := range d.roots {
			if n := child(root, "name"); n != nil && n.Value != "" && n.Tag != "!!null" {
				name = l.interpolated(n)
			}
		}
	}
	normalize := composeloader.NormalizeProjectName
	l.Project.Name = cluster.ProjectName(cmp.Or(normalize(name), normalize(cmp.Or(l.DefaultName, filepath.Base(l.root))), "project"))
	return nil
}

// load runs compose-go. It returns the keys that each service has in the file, which its structs do not tell.
func (l *loader) load(ctx context.Context, details types.ConfigDetails) (keys map[string]map[string]any, err error) {
	defer func() {
		if p := recover(); p != nil { // it asserts the types of values that its schema has not checked yet
			err = fmt.Errorf("a key has a value of the wrong type (%v)", p)
		}
	}()
	var used *composeloader.Options
	profiles := l.activeProfiles()
	configure := func(o *composeloader.Options) {
		o.SetProjectName(string(l.Project.Name), true)
		o.SkipConsistencyCheck, o.SkipNormalization, o.SkipResolveEnvironment, o.SkipResolveLabels = true, true, true, true
		if l.isolated {
			o.ResourceLoaders = slices.Insert(o.ResourceLoaders, 0, composeloader.ResourceLoader(noFiles{}))
		}
		o.SkipInclude = l.isolated
		o.ResolvePaths = false // an absolute path is a host path, a relative one is not
		o.Profiles, used = profiles, o
		l.routeSecrets(o.Interpolate)
	}
	dict, err := composeloader.LoadModelWithContext(ctx, details, configure)
	if err != nil {
		return nil, err
	}
	keys = map[string]map[string]any{}
	for _, section := range []string{"services", "jobs"} {
		all, _ := dict[section].(map[string]any)
		for name, s := range all {
			settings, _ := s.(map[string]any)
			keys[name] = maps.Clone(settings)
		}
	}
	l.model, err = composeloader.ModelToProject(dict, used, details)
	return keys, err
}

// maxExplained limits the unset variables that explain lists, each of which needs a search of all files.
const maxExplained = 50

// explain turns an error of compose-go into the result of Load. Unset variables are its usual cause.
func (l *loader) explain(err error) (*Result, error) {
	if e, ours := cmp.Or(l.budget.err, err).(*cluster.Error); ours {
		return nil, e
	}
	for _, d := range l.documents {
		if e, _ := l.strayCharacter(d); e != nil {
			return nil, e
		}
	}
	text := strings.ReplaceAll(l.tracer.conceal(err.Error()), l.Dir+string(filepath.Separator), "")
	for _, name := range slices.Sorted(maps.Keys(l.variables)) {
		if l.variables[name].Kind != api.VariableUnset || len(l.Refusals) == maxExplained {
			continue
		}
		n := l.unsetNote(name)
		n.Service, n.Key, n.File, n.Line = l.search(name)
		if n.Key != "environment" || strings.Contains(text, name) {
			l.Refusals = append(l.Refusals, n)
		}
	}
	if names := l.optionalNames(); l.AllowUnset && len(names) > 0 { // the error may have another cause, so it is shown
		text += fmt.Sprintf("; these variables are empty: %.300s", strings.Join(names, ", "))
	} else if len(l.Refusals) > 0 {
		return &l.Result, nil
	}
	for _, value := range l.secrets {
		text = strings.ReplaceAll(text, value, cluster.Redacted(value).String())
	}
	text = strings.ReplaceAll(text, " false schema", " is an unknown key")
	where := l.shown(l.documents[0].path)
	if m := keyInErrorRE().FindStringSubmatch(text); m != nil {
		key := strings.TrimPrefix(m[2]+"."+m[3], ".")
		if file, line := l.locate(m[1], key); line > 0 {
			where = fmt.Sprintf("%s line %d", file, line)
		}
	}
	return nil, invalid("%s is not valid Compose", where).Because("%s", strings.Join(strings.Fields(text), " ")).
		WithFix("see what paas reads", "paas help compose")
}

var keyInErrorRE = cluster.Pattern(`services[.\[]([\w-]+)\]?\.?([\w.]*)(?: additional properties '([\w-]+)')?`)

// selectServices lists the services and jobs to translate.
func (l *loader) selectServices(keys map[string]map[string]any) error {
	l.Project.Skipped = slices.Clone(l.Skip)
	for _, name := range l.Skip {
		if _, exists := keys[name]; !exists {
			return cluster.NotFound("compose", "cannot skip service %.60q", name).
				Because("the file has only %s", strings.Join(slices.Sorted(maps.Keys(keys)), ", "))
		}
	}
	services, jobs := l.model.AllServices(), l.model.AllJobs()
	for _, profile := range l.Profiles {
		if profile != "*" && !slices.ContainsFunc(slices.Collect(maps.Values(keys)), func(s map[string]any) bool {
			profiles, _ := s["profiles"].([]any)
			return slices.Contains(profiles, any(profile))
		}) {
			return cluster.NotFound("compose", "no service has profile %.60q", profile)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(keys)) {
		s := &service{loader: l, keys: keys[name]}
		s.name, s.ServiceConfig = name, services[name]
		if job, isJob := jobs[name]; isJob {
			s.ServiceConfig = types.ServiceConfig{ContainerSpec: job.ContainerSpec, WorkloadSpec: job.WorkloadSpec, Extensions: job.Extensions}
			s.triggers = cmp.Or(job.Triggers, &types.TriggerConfig{})
		}
		_, disabled := l.model.DisabledServices[name]
		if _, job := l.model.DisabledJobs[name]; (disabled || job) && !slices.Contains(l.Skip, name) {
			s.noteWithFixes("profiles", offer("to include it", "paas apply --dry-run --profile NAME"), "skipped, because its profile is not active")
			l.Project.Skipped = append(l.Project.Skipped, name)
		}
		s.skipped = slices.Contains(l.Project.Skipped, name)
		l.services = append(l.services, s)
	}
	if !slices.ContainsFunc(l.services, func(s *service) bool { return !s.skipped }) {
		return invalid("%s has no services to apply", l.shown(l.documents[0].path)).WithFix("see an example", "paas help compose")
	}
	return nil
}
