package detect

import (
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func readFiles(manifest, appJSON string) (Settings, error) {
	files := fstest.MapFS{ManifestFile: {Data: []byte(manifest)}}
	if appJSON != "" {
		files[AppJSONFile] = &fstest.MapFile{Data: []byte(appJSON)}
	}
	return Read(files)
}

func TestTestStepSettings(t *testing.T) {
	const heroku = `{"scripts": {"test": "top"}, "environments": {"test": {"env": {"A": {"value": "1"}},
		"addons": ["heroku-postgresql:in-dyno", {"plan": "heroku-redis"}], "scripts": {"test-setup": "setup", "test": "rspec"}}}}`
	for name, c := range map[string]struct {
		manifest, appJSON string
		want              *TestSettings
		warning           string
	}{
		"none":         {},
		"command":      {manifest: `test = { command = "npm test" }`, want: &TestSettings{Command: "npm test"}},
		"no databases": {manifest: `test = { command = "a", services = [] }`, want: &TestSettings{Command: "a", Services: []string{}}},
		"turned off":   {manifest: `test = { command = "" }`, appJSON: heroku},
		"script":       {appJSON: `{"scripts": {"test": "npm test"}}`, want: &TestSettings{Command: "npm test"}},
		"Heroku CI": {appJSON: heroku, want: &TestSettings{Command: "(setup) && (rspec)", Services: []string{"postgres", "valkey"},
			Env: map[string]string{"A": "1"}}},
		"wrong script":       {appJSON: `{"scripts": {"test": 5}}`, warning: "scripts.test is ignored"},
		"wrong environments": {appJSON: `{"environments": []}`, warning: "environments are ignored"},
		"other add-on":       {appJSON: `{"environments": {"test": {"addons": ["bonsai"]}}}`, warning: `add-on "bonsai"`},
	} {
		s, err := readFiles(c.manifest, c.appJSON)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if c.want != nil {
			c.want.MemoryBytes, c.want.Timeout = 1<<30, 20*time.Minute
		}
		got := s.Test()
		if got != nil && len(got.Env) == 0 {
			got.Env = nil
		}
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
		if c.warning != "" && !strings.Contains(strings.Join(s.AppJSON.Warnings, "\n"), c.warning) {
			t.Errorf("%s: warnings %q", name, s.AppJSON.Warnings)
		}
	}
}

func TestInvalidTestSettingsNameTheirLine(t *testing.T) {
	for manifest, want := range map[string]string{
		"\n[test]\nservices = []":                        "line 2: [test] has no command",
		"[test]\ncommand = 'a'\nservices = ['a', 'a']":   "line 3",
		"[test]\ncommand = 'a'\n[test.env]\n'1 A' = 'a'": "line 4",
		"[review]\nsed = 'a'":                            "line 2",
		"[build]\nwatch = ['a', '[']":                    "line 2",
	} {
		if _, err := readFiles(manifest, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", manifest, err, want)
		}
	}
}

func TestReviewSettingsOfBothFiles(t *testing.T) {
	s, err := readFiles(`review = { env = { A = "toml" } }`,
		`{"scripts": {"postdeploy": {"command": "seed"}}, "environments": {"review": {"env": {"A": "json", "B": "json"}}}}`)
	want := ReviewSettings{Seed: "seed", Env: map[string]string{"A": "toml", "B": "json"}}
	if err != nil || !reflect.DeepEqual(s.Review(), want) {
		t.Errorf("got %+v, %v", s.Review(), err)
	}
}
