package detect

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/builder/plain"
	"paas/builder/schema"
	"paas/cluster"
)

// TestSettings is [test] of paas.toml, or its counterpart in app.json.
type TestSettings struct {
	Command string
	// Skip turns the tests off.
	Skip bool
	// Services are database kinds with an optional version, such as postgres:17. If it is nil, the tests get one
	// database for each that the app is linked to.
	Services    []string
	Env         map[string]string
	MemoryBytes int64
	Timeout     time.Duration
}

// ReviewSettings is [review] of paas.toml, or its counterpart in app.json.
type ReviewSettings struct {
	Env map[string]string
	// Seed runs once, after the first release of a review app.
	Seed string
}

const maxTestServices = 5

// readTest reads [test]. It returns nil if the table is missing.
func readTest(root tomlTable) *TestSettings {
	if !root.has("test") {
		return nil
	}
	t := root.table("test")
	s := &TestSettings{}
	t.decode(schema.Test(), s)
	s.Env = readEnv(t)
	if t.has("services") && s.Services == nil {
		s.Services = []string{}
	}
	if len(s.Services) > maxTestServices {
		t.fail("services", "tests can have at most %d databases", maxTestServices)
	}
	for i, name := range s.Services {
		if slices.Contains(s.Services[:i], name) {
			t.failHint("services", "remove one of the two", "%s is listed twice", plain.Quote(name))
		}
	}
	return s
}

func readReview(t tomlTable) ReviewSettings {
	var s ReviewSettings
	t.decode(schema.Review(), &s)
	s.Env = readEnv(t)
	return s
}

// Test returns the app's test step with its defaults, or nil if it has none. paas.toml takes precedence over app.json.
func (s Settings) Test() *TestSettings {
	var t TestSettings
	if s.AppJSON != nil {
		t = s.AppJSON.Test
	}
	if own := s.Manifest.Test; own != nil {
		t.Command, t.Skip, t.MemoryBytes, t.Timeout = cmp.Or(own.Command, t.Command), own.Skip, own.MemoryBytes, own.Timeout
		if own.Services != nil {
			t.Services = own.Services
		}
		t.Env = cluster.CloneConfig(t.Env)
		maps.Copy(t.Env, own.Env)
	}
	if t.Skip || strings.TrimSpace(t.Command) == "" {
		return nil
	}
	t.MemoryBytes, t.Timeout = cmp.Or(t.MemoryBytes, schema.DefaultTestBytes), cmp.Or(t.Timeout, schema.DefaultTestTime)
	return &t
}

// checkTest refuses a [test] that would run nothing.
func (s Settings) checkTest() error {
	if own := s.Manifest.Test; own != nil && !own.Skip && s.Test() == nil {
		return Failed("test", "paas.toml: [test] has no command").WithHint(`add a line such as: command = "npm test"`)
	}
	return nil
}

// Review returns the settings for review apps. paas.toml takes precedence over app.json.
func (s Settings) Review() ReviewSettings {
	var r ReviewSettings
	if s.AppJSON != nil {
		r = s.AppJSON.Review
	}
	r.Seed, r.Env = cmp.Or(s.Manifest.Review.Seed, r.Seed), cluster.CloneConfig(r.Env)
	maps.Copy(r.Env, s.Manifest.Review.Env)
	return r
}

// environment is the part of app.json that "environments" can override.
type environment struct {
	Env     map[string]json.RawMessage `json:"env"`
	Scripts map[string]json.RawMessage `json:"scripts"`
	Addons  json.RawMessage            `json:"addons"`
}

// herokuDatabases maps Heroku's add-ons to database kinds.
var herokuDatabases = map[string]string{"heroku-postgresql": "postgres", "heroku-redis": "valkey"}

// readEnvironments reads the test and review settings. Earlier releases ignored these keys, so a value of another type
// gives a warning instead of an error.
func (a *AppJSON) readEnvironments(data []byte) {
	var f struct {
		Scripts      map[string]json.RawMessage `json:"scripts"`
		Environments struct {
			Test   environment `json:"test"`
			Review environment `json:"review"`
		} `json:"environments"`
	}
	if json.Unmarshal(data, &f) != nil { // the valid parts are decoded anyway
		a.Warnings = append(a.Warnings, "app.json: parts of environments are ignored because they are not objects")
	}
	test, review := f.Environments.Test, f.Environments.Review
	a.Test = TestSettings{Command: a.script("test", test.Scripts, f.Scripts), Env: a.values("test", test.Env)}
	if setup := a.script("test-setup", test.Scripts, f.Scripts); setup != "" && a.Test.Command != "" {
		a.Test.Command = "(" + setup + ") && (" + a.Test.Command + ")"
	}
	for _, name := range addonPlans(test.Addons) {
		addon, _, _ := strings.Cut(name, ":")
		if kind := herokuDatabases[addon]; kind == "" {
			a.Warnings = append(a.Warnings, "app.json: the tests do not get the add-on "+plain.Quote(name))
		} else if !slices.Contains(a.Test.Services, kind) {
			a.Test.Services = append(a.Test.Services, kind)
		}
	}
	a.Review = ReviewSettings{Seed: a.script("postdeploy", review.Scripts, f.Scripts), Env: a.values("review", review.Env)}
}

// script returns the first definition of a script: a string, or an object with a command.
func (a *AppJSON) script(name string, sections ...map[string]json.RawMessage) string {
	for _, scripts := range sections {
		raw, defined := scripts[name]
		if !defined {
			continue
		}
		var object struct{ Command string }
		valid := json.Unmarshal(raw, &object.Command) == nil || json.Unmarshal(raw, &object) == nil
		if !valid || len(object.Command) > schema.MaxCommandBytes || strings.ContainsRune(object.Command, 0) {
			a.Warnings = append(a.Warnings, "app.json: scripts."+name+" is ignored because it is not a valid command")
			return ""
		}
		return object.Command
	}
	return ""
}

// values returns the variables of an environment that have a fixed value.
func (a *AppJSON) values(name string, env map[string]json.RawMessage) (values map[string]string) {
	for _, key := range slices.Sorted(maps.Keys(env)) {
		spec, err := readEnvSpec(key, env[key])
		if err != nil || !spec.hasValue || cluster.ValidateConfigKey(key) != nil {
			a.Warnings = append(a.Warnings, "app.json: variable "+plain.Quote(key)+" of environments."+name+
				" is ignored because it has no valid name and value")
			continue
		}
		values = cluster.CloneConfig(values)
		values[key] = spec.Value.Reveal()
	}
	return values
}

// TestProcess is the process type of the test command.
const TestProcess cluster.ProcessType = "test"

// OneOff returns the process that runs a command line in an image, with the same entrypoint as the app's processes.
func OneOff(line string, method Method, img ImageFacts) cluster.Process {
	return cluster.Process{Command: Argv(line), KeepEntrypoint: keepsEntrypoint(method, img),
		MemoryBytes: cluster.DefaultMemoryBytes, CPUMilli: cluster.DefaultCPUMilli}
}
