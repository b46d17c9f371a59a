package templates

import (
	"embed"
	"strings"

	"paas/cluster"
)

//go:embed *.yaml
var files embed.FS

// Template is a Compose file for one program.
type Template struct {
	Name, Description string
	// Tested names the software with which the file has run; "" if it never has.
	Tested  string
	Compose []byte
}

// All returns the templates, sorted by name.
func All() []Template {
	entries, _ := files.ReadDir(".") // embedded files are always readable
	all := make([]Template, len(entries))
	for i, e := range entries {
		text, _ := files.ReadFile(e.Name())
		all[i] = Template{Name: strings.TrimSuffix(e.Name(), ".yaml"), Compose: text,
			Description: headerValue(text, "description"), Tested: headerValue(text, "tested")}
	}
	return all
}

// Find returns a template, or an error of KindNotFound.
func Find(name string) (Template, error) {
	var names []string
	for _, t := range All() {
		if t.Name == name {
			return t, nil
		}
		names = append(names, t.Name)
	}
	e := cluster.NotFound("template", "no template %.60q", name).WithFix("list them", "paas templates")
	return Template{}, e.WithNearest(name, names)
}

// headerValue returns a key of the top-level x-paas, which the files write as a quoted string on a line of its own.
func headerValue(compose []byte, key string) string {
	_, rest, _ := strings.Cut(string(compose), "\n  "+key+`: "`)
	value, _, _ := strings.Cut(rest, "\"\n")
	return value
}
