package importer

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"paas/cluster/format"
)

// The files in the directory of a project.
const (
	ComposeFile = "compose.yaml"
	SourcesFile = "import.json"
	NotesFile   = "NOTES.txt"
	envFile     = ".env"
)

// Note is something that was not translated, or that the user has to check.
type Note struct {
	// Subject is a service, or a container that became none.
	Subject string `json:"subject"`
	Text    string `json:"text"`
}

func noteOf(subject, text string, args ...any) Note {
	return Note{format.Excerpt(subject, 100), format.OneLine(fmt.Sprintf(text, args...))}
}

// FormatNotes returns one line for each note.
func FormatNotes(notes []Note) string {
	var b strings.Builder
	for _, n := range notes {
		fmt.Fprintf(&b, "%s: %s\n", n.Subject, n.Text)
	}
	return b.String()
}

// Project is a translated project.
type Project struct {
	Name     string `json:"name"`
	Platform string `json:"platform"`
	// Services are sorted by name.
	Services []string `json:"services"`
	Notes    []Note   `json:"notes,omitempty"`
	// Files are the contents of its directory. They have secrets.
	Files    []File   `json:"-"`
	Manifest Manifest `json:"-"`
}

// composeFile is the part of the Compose format that an import writes.
type composeFile struct {
	Name     string                     `yaml:"name"`
	Services map[string]*composeService `yaml:"services"`
	Volumes  map[string]struct{}        `yaml:"volumes,omitempty"`
}

type composeService struct {
	Image       string             `yaml:"image,omitempty"`
	Entrypoint  []string           `yaml:"entrypoint,omitempty,flow"`
	Command     []string           `yaml:"command,omitempty,flow"`
	User        string             `yaml:"user,omitempty"`
	WorkingDir  string             `yaml:"working_dir,omitempty"`
	StopSignal  string             `yaml:"stop_signal,omitempty"`
	StopGrace   string             `yaml:"stop_grace_period,omitempty"`
	Init        bool               `yaml:"init,omitempty"`
	ReadOnly    bool               `yaml:"read_only,omitempty"`
	Restart     string             `yaml:"restart,omitempty"`
	MemLimit    string             `yaml:"mem_limit,omitempty"`
	ShmSize     string             `yaml:"shm_size,omitempty"`
	Environment map[string]string  `yaml:"environment,omitempty"`
	Ports       []string           `yaml:"ports,omitempty,flow"`
	Volumes     []string           `yaml:"volumes,omitempty"`
	Tmpfs       []string           `yaml:"tmpfs,omitempty,flow"`
	DependsOn   []string           `yaml:"depends_on,omitempty,flow"`
	Networks    map[string]network `yaml:"networks,omitempty,flow"`
	Healthcheck *healthcheck       `yaml:"healthcheck,omitempty"`
	Deploy      *replicas          `yaml:"deploy,omitempty"`
	Paas        extension          `yaml:"x-paas,omitempty"`
}

type network struct {
	Aliases []string `yaml:"aliases"`
}

type healthcheck struct {
	Test        []string      `yaml:"test,flow"`
	Interval    time.Duration `yaml:"interval,omitempty"`
	Timeout     time.Duration `yaml:"timeout,omitempty"`
	StartPeriod time.Duration `yaml:"start_period,omitempty"`
	Retries     int           `yaml:"retries,omitempty"`
}

type replicas struct {
	Replicas int `yaml:"replicas"`
}

type extension struct {
	App       string              `yaml:"app,omitempty"`
	Code      string              `yaml:"code,omitempty"`
	Archive   string              `yaml:"archive,omitempty"`
	Public    *bool               `yaml:"public,omitempty"`
	Port      int                 `yaml:"port,omitempty"`
	Domains   []any               `yaml:"domains,omitempty"`
	Links     map[string]string   `yaml:"links,omitempty,flow"`
	Managed   *managed            `yaml:"managed,omitempty,flow"`
	Processes map[string]replicas `yaml:"processes,omitempty"`
}

type managed struct {
	Kind       string   `yaml:"kind"`
	Version    string   `yaml:"version,omitempty"`
	Extensions []string `yaml:"extensions,omitempty"`
}

// builder assembles one Project.
type builder struct {
	Project
	file composeFile
	// env is the .env file, and variables has the name in it for each key and value.
	env       map[string]string
	variables map[[2]string]string
}

func newBuilder(name, platform string) *builder {
	return &builder{Project: Project{Name: name, Platform: platform, Manifest: Manifest{Format: manifestFormat, Platform: platform}},
		file: composeFile{name, map[string]*composeService{}, map[string]struct{}{}}, env: map[string]string{}, variables: map[[2]string]string{}}
}

func (b *builder) note(subject, text string, args ...any) {
	if n := noteOf(subject, text, args...); !slices.Contains(b.Notes, n) {
		b.Notes = append(b.Notes, n)
	}
}

// hide moves a value to the .env file, and returns the reference to it. Services share a variable if its value is the same.
func (b *builder) hide(service, key, value string) string {
	name := b.variables[[2]string{key, value}]
	if name == "" {
		name = variableName(service) + "__" + variableName(key) // the shell is unlikely to have this, which would override it
		for _, taken := b.env[name]; taken; _, taken = b.env[name] {
			name = "X" + name
		}
		b.variables[[2]string{key, value}], b.env[name] = name, value
	}
	return "${" + name + "}"
}

func variableName(text string) string {
	return strings.ToUpper(nonNameRE().ReplaceAllString(strings.ToLower(text), "_"))
}

// literal keeps Compose from expanding variables in text.
func literal(text string) string { return strings.ReplaceAll(text, "$", "$$") }

// finish writes the files.
func (b *builder) finish() (Project, error) {
	text := bytes.NewBufferString("# Imported from " + b.Platform + ". The values of variables are in .env, and " + NotesFile + " lists what to check.\n")
	encoder := yaml.NewEncoder(text)
	encoder.SetIndent(2)
	manifest, err := json.MarshalIndent(b.Manifest, "", "  ")
	if err == nil {
		err = encoder.Encode(b.file)
	}
	if err == nil {
		err = encoder.Close()
	}
	if err != nil {
		return Project{}, fmt.Errorf("encode project %s: %w", b.Name, err)
	}
	var env []byte
	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", "$$", "\n", `\n`, "\r", `\r`)
	for _, name := range slices.Sorted(maps.Keys(b.env)) {
		env = fmt.Appendf(env, "%s=\"%s\"\n", name, quote.Replace(b.env[name]))
	}
	b.Services = slices.Sorted(maps.Keys(b.file.Services))
	b.Files = append(b.Files, File{ComposeFile, 0o644, text.Bytes()}, File{envFile, 0o600, env},
		File{SourcesFile, 0o600, append(manifest, '\n')}, File{NotesFile, 0o644, []byte(FormatNotes(b.Notes))},
		File{".gitignore", 0o644, []byte("/" + envFile + "\n/" + SourcesFile + "\n/" + imagesDir + "/\n/" + filesDir + "/\n")})
	return b.Project, nil
}
