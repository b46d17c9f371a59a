package project

import (
	"cmp"
	"context"

	"paas/cli/command"
	"paas/cli/display"
	"paas/project/templates"
)

// templateInfo is the JSON output of paas templates.
type templateInfo struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	// Tested is "" if the template has never been run.
	Tested  string `json:"tested"`
	Compose string `json:"compose,omitempty"`
}

func showTemplates(_ context.Context, in *command.Invocation) error {
	if len(in.Args) > 0 {
		t, err := templates.Find(in.Arg(0))
		if err != nil {
			return err
		}
		return in.Print(templateInfo{t.Name, t.Description, t.Tested, string(t.Compose)}, func(o *display.Output) { o.Printf("%s", t.Compose) })
	}
	var all []templateInfo
	var rows [][]string
	for _, t := range templates.All() {
		all = append(all, templateInfo{Name: t.Name, Description: t.Description, Tested: t.Tested})
		rows = append(rows, []string{t.Name, t.Description, cmp.Or(t.Tested, "not run")})
	}
	return in.Print(all, func(o *display.Output) {
		o.Table([]string{"NAME", "DESCRIPTION", "TESTED WITH"}, rows)
		o.Next("paas apply --template NAME")
	})
}
