package detect

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"paas/builder/plain"
	"paas/builder/schema"
	"paas/cluster"
)

// Manifest is a paas.toml. Zero fields were not set.
type Manifest struct {
	// App is the app's name, for the command line in that folder.
	App          cluster.AppName
	DeployBranch string
	// GitRetentionDays is nil if it was not set.
	GitRetentionDays *int
	Build            BuildSettings
	Rollout          cluster.Rollout
	// StopFirst is surge = 0: it applies to all process types.
	StopFirst bool
	// CanaryPercent of the requests go to a new release first, for CanaryTime.
	CanaryPercent int
	CanaryTime    time.Duration
	// Env holds defaults for config variables, set only while the app has none.
	Env       map[string]string
	Processes map[cluster.ProcessType]ProcessSettings
	// Test is nil without [test].
	Test   *TestSettings
	Review ReviewSettings
}

// Method is a way from source to image.
type Method string

// The ways, in no order; the zero Method is to detect one.
const (
	MethodAuto       Method = ""
	MethodDockerfile Method = "dockerfile"
	MethodGo         Method = "go"
	MethodNode       Method = "node"
	MethodPython     Method = "python"
	MethodRuby       Method = "ruby"
	MethodPHP        Method = "php"
	MethodElixir     Method = "elixir"
	MethodJava       Method = "java"
	MethodDotnet     Method = "dotnet"
	MethodRust       Method = "rust"
	MethodDeno       Method = "deno"
	MethodStatic     Method = "static"
	MethodImage      Method = "image"
	MethodBuildpacks Method = "buildpacks"
)

// BuildSettings is [build].
type BuildSettings struct {
	Folder     string // the app's folder of the tree; "" for the root
	Method     Method
	Dockerfile string // path in the tree
	Target     string // stage of the Dockerfile
	Args       map[string]string
	StaticDir  string   // folder that holds a static site
	SPA        *bool    // whether unknown paths of a site get its first page; nil for what is usual
	Image      string   // prebuilt image
	Builder    string   // image with Cloud Native Buildpacks
	Packages   []string // Debian packages for a generated Dockerfile
	Watch      []string // patterns of the files whose changes deploy a source, in the syntax of .dockerignore
}

// ProcessSettings is one entry of [processes] or [process.TYPE].
type ProcessSettings struct {
	Command     string
	Entrypoint  Entrypoint
	Port        int
	MemoryBytes int64
	CPUMilli    int64
	StopGrace   time.Duration
	StopFirst   bool
	NoInit      bool
	User        string
	Protocol    cluster.Protocol
	Metrics     string // where replicas offer metrics of their own
	Check       *cluster.Check
	Constraints []cluster.Constraint
	Autoscale   *cluster.Autoscale
	Traffic     *cluster.TrafficRules
	Job         *cluster.Job
	line        int
}

// bare reports whether p says nothing but its command.
func (p *ProcessSettings) bare() bool {
	return reflect.DeepEqual(*p, ProcessSettings{Command: p.Command, line: p.line})
}

// Entrypoint says what becomes of an image's ENTRYPOINT when a process has a
// command of its own.
type Entrypoint string

const (
	// EntrypointDefault keeps the entrypoint of Dockerfiles and prebuilt images.
	EntrypointDefault Entrypoint = ""
	// EntrypointKeep passes the command to the entrypoint as its arguments.
	EntrypointKeep Entrypoint = "keep"
	// EntrypointReplace runs the command instead of the entrypoint.
	EntrypointReplace Entrypoint = "replace"
)

// ParseManifest reads a paas.toml. It is strict: unknown keys are errors with a
// proposal. Errors are of KindBuildFailed and name the line.
func ParseManifest(data []byte) (*Manifest, error) {
	root, err := readTOML(string(data))
	if err != nil {
		return nil, err
	}
	root.only(schema.Root())
	m := &Manifest{App: cluster.AppName(root.text("app")), DeployBranch: root.text("deploy_branch")}
	if m.App != "" {
		root.check("app", m.App.Validate())
	}
	if m.DeployBranch != "" {
		root.check("deploy_branch", cluster.ValidateBranch(m.DeployBranch))
	}
	if _, set := root.values["git_retention_days"]; set {
		m.GitRetentionDays = new(root.integer("git_retention_days", 0, cluster.MaxGitRetentionDays))
	}
	m.Build = readBuild(root.table("build"))
	m.Env = readEnv(root)
	m.Processes = readProcesses(root)
	readDeploy(root.table("deploy"), m)
	m.Test, m.Review = readTest(root), readReview(root.table("review"))
	if m.Build.Folder != "" {
		root.rejectOtherKeys(m.Build.Folder)
	}
	if root.r.err != nil {
		return nil, root.r.err
	}
	return m, nil
}

// ManifestApp reads nothing of a paas.toml but the app's name; "" if it has none.
// What is wrong elsewhere is for the build to say.
func ManifestApp(data []byte) (cluster.AppName, error) {
	root, err := readTOML(string(data))
	if err != nil {
		return "", err
	}
	name := cluster.AppName(root.text("app"))
	if name != "" {
		root.check("app", name.Validate())
	}
	if root.r.err != nil {
		return "", root.r.err
	}
	return name, nil
}

// check records a noun's own complaint about key.
func (t tomlTable) check(key string, err error) {
	if err == nil {
		return
	}
	e, ok := err.(*cluster.Error)
	if !ok {
		t.fail(key, "%s", err)
		return
	}
	if t.r.err == nil {
		t.r.err = t.fail(key, "%s", e.Message).Because("%s", e.Reason)
		if e.Hint != "" {
			t.r.err = t.r.err.WithHint(e.Hint)
		}
	}
}

func readEnv(root tomlTable) map[string]string {
	env := root.texts("env")
	t := root.table("env")
	for _, key := range slices.Sorted(maps.Keys(env)) {
		t.check(key, cluster.ValidateConfigKey(key))
		t.check(key, cluster.ValidateConfigValue(key, env[key]))
	}
	return env
}

func readDeploy(t tomlTable, m *Manifest) {
	t.only(schema.Deploy())
	m.Rollout = cluster.Rollout{
		Surge:      t.integer("surge", 0, cluster.MaxReplicas),
		MinHealthy: t.duration("min_healthy", time.Hour),
		Deadline:   t.duration("deadline", 24*time.Hour),
		Drain:      t.duration("drain", 24*time.Hour),
	}
	m.StopFirst = t.values["surge"] == int64(0)
	readCanary(t, m)
	release := t.text("release")
	if release == "" {
		return
	}
	if m.Processes[cluster.ProcessRelease].Command != "" {
		t.failHint("release", "remove one of the two", "the release command is set in both [deploy] and [processes]")
	}
	t.checkCommand("release", release)
	if m.Processes == nil {
		m.Processes = map[cluster.ProcessType]ProcessSettings{}
	}
	p := m.Processes[cluster.ProcessRelease]
	p.Command, p.line = release, lineOf(t.r.lines, "deploy.release")
	m.Processes[cluster.ProcessRelease] = p
}

func (t tomlTable) checkCommand(key, command string) {
	if len(command) > maxCommandBytes || strings.ContainsRune(command, 0) {
		t.fail(key, "%s is too long or contains a NUL byte", join(t.path, key))
	}
}

// readProcesses merges [processes], whose values are commands or tables, with
// [process.TYPE] tables.
func readProcesses(root tomlTable) map[cluster.ProcessType]ProcessSettings {
	var out map[cluster.ProcessType]ProcessSettings
	for _, section := range []string{"processes", "process"} {
		t := root.table(section)
		for _, key := range slices.Sorted(maps.Keys(t.values)) {
			if err := validType(cluster.ProcessType(key)); err != nil {
				t.check(key, err)
				continue
			}
			p := readProcess(t, key)
			if out == nil {
				out = map[cluster.ProcessType]ProcessSettings{}
			}
			if old, twice := out[cluster.ProcessType(key)]; twice {
				p = t.merge(key, old, p)
			}
			out[cluster.ProcessType(key)] = p
		}
	}
	return out
}

// merge joins a plain command of [processes] with the table of the same type.
func (t tomlTable) merge(key string, plain, table ProcessSettings) ProcessSettings {
	command := plain.Command
	if !plain.bare() || table.Command != "" {
		t.failHint(key, "remove one of the two", "process %q is defined in both [processes] and [process]", key)
	}
	table.Command = command
	return table
}

func readProcess(t tomlTable, key string) ProcessSettings {
	line := lineOf(t.r.lines, join(t.path, key))
	if _, isText := t.values[key].(string); isText {
		command := t.text(key)
		t.checkCommand(key, command)
		return ProcessSettings{Command: command, line: line}
	}
	s := t.table(key)
	s.only(schema.Process())
	p := ProcessSettings{
		Command: s.text("command"), Entrypoint: Entrypoint(s.text("entrypoint")), Port: s.integer("port", 1, 65535),
		MemoryBytes: s.bytes("memory"), CPUMilli: s.milli("cpu"), StopGrace: s.duration("stop_grace", time.Hour), Metrics: s.text("metrics"),
		Constraints: s.constraints("constraints"), StopFirst: s.boolean("stop_first"), line: line,
	}
	s.checkCommand("command", p.Command)
	_, hasInit := s.values["init"]
	p.NoInit, p.User = hasInit && !s.boolean("init"), s.text("user")
	s.check("user", (&cluster.Container{User: p.User}).Validate())
	if p.Entrypoint != "" && p.Entrypoint != EntrypointKeep && p.Entrypoint != EntrypointReplace {
		s.failHint("entrypoint", "use \"keep\" or \"replace\"", "unknown entrypoint %s", plain.Quote(string(p.Entrypoint)))
	}
	if name := s.text("protocol"); name != "" && p.Protocol.UnmarshalText([]byte(name)) != nil {
		s.failHint("protocol", "use \"http1\" (also supports gRPC) or \"h2c\" (all requests use HTTP/2 without TLS)", "unknown protocol %s", plain.Quote(name))
	}
	if p.Metrics != "" {
		s.check("metrics", cluster.ValidateMetrics(p.Metrics))
	}
	if _, there := s.values["check"]; there {
		p.Check = readCheck(s.table("check"))
	}
	if _, there := s.values["autoscale"]; there {
		p.Autoscale = readAutoscale(s, cluster.ProcessType(key))
	}
	if _, there := s.values["traffic"]; there {
		p.Traffic = readTraffic(s, cluster.ProcessType(key))
	}
	p.Job = readJob(s, cluster.ProcessType(key), p)
	return p
}

func readCheck(t tomlTable) *cluster.Check {
	t.only(schema.Check())
	c := &cluster.Check{
		Path: t.text("path"), Boot: t.duration("boot", time.Hour), Interval: t.duration("interval", time.Hour),
		Timeout: t.duration("timeout", time.Hour), Failures: t.integer("failures", 1, 1000),
	}
	kind, command := t.text("kind"), t.text("command")
	if t.checkCommand("command", command); strings.TrimSpace(command) != "" {
		c.Command = Argv(command)
	}
	switch {
	case kind == "" && command != "":
		c.Kind = cluster.CheckCommand
	case kind == "" && c.Path != "":
		c.Kind = cluster.CheckHTTP
	case kind == "":
		c.Kind = cluster.CheckTCP
	case c.Kind.UnmarshalText([]byte(kind)) != nil:
		t.failHint("kind", `use "http", "tcp", "command", "image" or "none"`, "unknown health check kind %s", plain.Quote(kind))
	}
	if c.Kind == cluster.CheckHTTP && c.Path == "" {
		c.Path = "/"
	}
	if c.Path != "" && cluster.ValidateCheckPath(c.Path) != nil {
		t.failHint("path", `write it as path = "/healthz"`, "health check path %s must start with / and contain no "+
			"spaces", plain.Quote(c.Path))
	}
	if c.Path != "" && c.Kind != cluster.CheckHTTP {
		t.failHint("path", "set kind = \"http\", or remove the path", "a %s health check cannot have a path", c.Kind)
	}
	if c.Kind == cluster.CheckCommand && (len(c.Command) == 0 || c.Command[0] == "") {
		t.failHint("command", `write it as command = "bin/healthcheck"`, "a command health check needs a command")
	}
	if c.Kind != cluster.CheckCommand && command != "" {
		t.failHint("command", `set kind = "command", or remove the command`, "a %s health check cannot have a command", c.Kind)
	}
	return c
}
