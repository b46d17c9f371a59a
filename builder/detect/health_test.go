package detect

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestUnusedHealthcheckHint(t *testing.T) {
	for name, c := range map[string]struct {
		health   []string
		manifest string
		want     string
	}{
		"a path":           {[]string{"CMD-SHELL", "wget -q -O- http://127.0.0.1:8080/ready || exit 1"}, "", `path = "/ready"`},
		"a program":        {[]string{"CMD", "/healthy"}, "", `path = "/PATH"`},
		"none":             {nil, "", ""},
		"switched off":     {[]string{"NONE"}, "", ""},
		"a check replaces": {[]string{"CMD", "/healthy"}, "[process.web]\ncheck = { kind = \"tcp\" }\n", ""},
	} {
		s, err := Read(fstest.MapFS{"paas.toml": {Data: []byte(c.manifest)}})
		if err != nil {
			t.Fatal(err)
		}
		got := s.HealthHint(ImageFacts{Health: c.health})
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q", name, got)
		}
	}
}
