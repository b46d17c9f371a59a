package detect

import (
	"strings"
	"testing"
	"testing/fstest"

	"paas/cluster"
)

// encodings returns text in the encodings that different programs save, by name.
func encodings(text string) map[string]string {
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	var wide strings.Builder // ASCII encoded as UTF-16
	for _, c := range []byte(windows) {
		wide.Write([]byte{c, 0})
	}
	return map[string]string{
		"as it is": text, "mark": "\ufeff" + text, "CRLF": windows, "CR": strings.ReplaceAll(text, "\n",
			"\r"), "UTF-16": "\xff\xfe" + wide.String(),
		"UTF-16 without mark": wide.String(), "no final newline": strings.TrimRight(text, "\n"), "NUL at the end": text + "\x00",
		"empty lines": "\n\n" + strings.ReplaceAll(text, "\n", "\n\n"), "blanks": strings.ReplaceAll(text, "\n", " \t\n"),
	}
}

func TestSettingsEncodings(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		says func(Settings) bool
	}{
		ManifestFile: {"app = \"blog\"\n[process.web]\nport = 3000\n",
			func(s Settings) bool { return s.Manifest.App == "blog" && s.Manifest.Processes["web"].Port == 3000 }},
		ProcFile: {"web: ./server --port $PORT\nworker: ./work\n", func(s Settings) bool {
			return s.procfile["web"] == "./server --port $PORT" && s.procfile["worker"] == "./work"
		}},
		AppJSONFile: {"{\n\"env\": {\n\"A\": \"1\"\n}\n}\n",
			func(s Settings) bool { return s.AppJSON.Env["A"].Value == cluster.Redacted("1") }},
	} {
		for form, file := range encodings(c.text) {
			s, err := Read(fstest.MapFS{name: {Data: []byte(file)}})
			if err != nil || !c.says(s) {
				t.Errorf("%s, %s: %+v, %v", name, form, s, err)
			}
		}
	}
}

func TestUnreadableSettingsErrors(t *testing.T) {
	for name, text := range map[string]string{ManifestFile: "app = \"blog\"\n[env]\nA = \"caf\xe9\"\n",
		ProcFile: "web: x\n\nworker: caf\xe9\n", AppJSONFile: "{\"env\":\n{\n\"A\": \"caf\xe9\"}}"} {
		_, err := Read(fstest.MapFS{name: {Data: []byte(text)}})
		if err == nil {
			t.Errorf("%s was read", name)
			continue
		}
		refusal(t, err, name+" line 3", "not valid UTF-8", "save the file as UTF-8")
	}
}

func TestFilesInEverySpellingOfTheirName(t *testing.T) {
	for name, fsys := range map[string]fstest.MapFS{
		"lower": {"procfile": {Data: []byte("web: x\n")}, "dockerfile": {Data: []byte("FROM x\n")},
			"PAAS.toml": {Data: []byte("app = \"blog\"\n")}},
		"txt": {"Procfile.txt": {Data: []byte("web: x\n")}, "Dockerfile.txt": {Data: []byte("FROM x\n")},
			"paas.toml.txt": {Data: []byte("app = \"blog\"\n")}},
	} {
		s, err := Read(fsys)
		if err != nil || s.procfile["web"] != "x" || s.Manifest.App != "blog" {
			t.Errorf("%s: %+v, %v", name, s, err)
			continue
		}
		d, err := s.Detect(fsys)
		if err != nil || d.Method != MethodDockerfile {
			t.Errorf("%s: %+v, %v", name, d, err)
		}
		if text, err := ReadDockerfile(fsys, d.Dockerfile); err != nil || string(text) != "FROM x\n" {
			t.Errorf("%s: %q, %v", name, text, err)
		}
	}
	both := fstest.MapFS{"Procfile": {Data: []byte("web: right\n")}, "procfile": {Data: []byte("web: wrong\n")}}
	if s, err := Read(both); err != nil || s.procfile["web"] != "right" {
		t.Errorf("%+v, %v", s, err)
	}
	site := fstest.MapFS{"public/INDEX.HTM": {}}
	if d, err := Detect(site); err != nil || d.Method != MethodStatic || d.Dir != "public" {
		t.Errorf("%+v, %v", d, err)
	}
}

// A file that the build's tools cannot read is reported before the build, with a remedy.
func TestFilesReadByBuildTools(t *testing.T) {
	wide := func(text string) string { return encodings(text)["UTF-16"] }
	for _, c := range []struct {
		name, text string
		want       []string // of the error; nil when it is read
	}{
		{"go.mod", "module example.com/x\r\n\r\ngo 1.22\r\n", nil},
		{"go.mod", "\ufeffmodule x\n", []string{"go.mod", "byte order mark, which go does not support", "UTF-8 without BOM"}},
		{"go.mod", wide("module x\n"), []string{"go.mod", "UTF-16", "which go does not support", "save the file as UTF-8"}},
		{"go.mod", "module x\rgo 1.22\r", []string{"CR line endings", "LF or CRLF"}},
		{"Go.mod", "module x\n", []string{"go expects go.mod, but the file is named Go.mod", "git mv -f"}},
		{"package.json", "\ufeff{\"author\": \"Jos\xe9\", \"main\": \"a.js\"}", nil},
		{"package.json", wide("{\"main\": \"a.js\"}\n"), []string{"UTF-16", "which npm does not support", "save the file as UTF-8"}},
		{"requirements.txt", wide("Flask\n"), nil},
		{"requirements.txt", "# -*- coding: latin-1 -*-\n# \xe9\nFlask\n", nil},
		{"requirements.txt", "# \xe9\nFlask\n", []string{"requirements.txt line 1", "not valid UTF-8", "save the file as UTF-8"}},
		{"requirements.txt", encodings("Flask\n")["UTF-16 without mark"], []string{"which pip does not support", "save the file as UTF-8"}},
		{"Dockerfile", "# \xe9\r\nFROM x\r\n", nil},
		{"Dockerfile", wide("FROM x\n"), []string{"Dockerfile", "which Docker does not support", "save the file as UTF-8"}},
	} {
		fsys := fstest.MapFS{c.name: {Data: []byte(c.text)}}
		read := func() error { _, _, err := ReadSmall(fsys, correct(c.name)); return err }
		if c.name == "Dockerfile" {
			read = func() error { _, err := ReadDockerfile(fsys, c.name); return err }
		}
		switch err := read(); {
		case c.want == nil && err != nil:
			t.Errorf("%s %q: %v", c.name, c.text, err)
		case c.want != nil && err == nil:
			t.Errorf("%s %q was read", c.name, c.text)
		case c.want != nil:
			refusal(t, err, c.want...)
		}
	}
}

// correct returns the spelling that a build tool expects.
func correct(name string) string {
	if name == "Go.mod" {
		return "go.mod"
	}
	return name
}

func TestTypographicPunctuation(t *testing.T) {
	for name, text := range map[string]string{
		ManifestFile: "app = \u201cblog\u201d\n", AppJSONFile: "{\n\u201cenv\u201d: {}}", ProcFile: "web: sh -c \u201cecho hi\u201d\n",
	} {
		_, err := Read(fstest.MapFS{name: {Data: []byte(text)}})
		if err == nil {
			t.Errorf("%s was read", name)
			continue
		}
		refusal(t, err, name+" line", "plain quotes")
	}
	for text, hint := range map[string]string{"{\n// why\n}": "remove the comments",
		"{\"env\": {\n\"A\": \"1\",\n}}": "remove the trailing comma"} {
		if _, err := ParseAppJSON([]byte(text)); err != nil {
			refusal(t, err, "line", hint)
		} else {
			t.Errorf("%q was read", text)
		}
	}
	p, err := ParseProcfile([]byte("web:\u00a0node\u00a0server.js\nworker: echo \"\u201cit\u2019s \u2013x\u201d\" it\u2019s \u2013 fine\n"))
	if err != nil || len(Argv(p["web"])) != 2 {
		t.Errorf("%q, %v", p, err)
	}
	if _, err := ParseProcfile([]byte("web: serve \u2014port 80\n")); err == nil {
		t.Error("a dash of a word processor was taken for an option's")
	}
}
