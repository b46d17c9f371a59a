package web

import (
	"maps"
	"slices"
	"strings"

	"paas/cluster"
	"paas/cluster/dotenv"
)

// variablePrefix begins the name of a field that holds the value of one variable.
const variablePrefix = "var:"

// Variables returns the environment variables of the .env text in the field "env", and of the fields named "var:KEY" that
// are not empty. Like the CLI, it leaves out those that paas sets itself.
func (f *Form) Variables() (map[string]cluster.Redacted, error) {
	parsed, _, err := dotenv.Parse(f.variablesText())
	set := map[string]cluster.Redacted{}
	for key, value := range parsed {
		set[key] = cluster.Redacted(value)
		if err == nil {
			err = cluster.ValidateConfigValue(key, value)
		}
	}
	return set, err
}

// MergeVariables moves the fields named "var:KEY" into "env", so that a page without them can show the form again.
func (f *Form) MergeVariables() {
	f.request.PostForm.Set("env", f.variablesText())
	maps.DeleteFunc(f.request.PostForm, func(name string, _ []string) bool { return strings.HasPrefix(name, variablePrefix) })
}

func (f *Form) variablesText() string {
	text, escape := f.Text("env"), strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	for _, name := range slices.Sorted(maps.Keys(f.request.PostForm)) {
		if key, ok := strings.CutPrefix(name, variablePrefix); ok && f.Verbatim(name) != "" {
			text += "\n" + key + `="` + escape.Replace(f.Verbatim(name)) + `"`
		}
	}
	return strings.TrimSpace(text)
}
