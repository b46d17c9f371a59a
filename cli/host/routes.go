package host

import (
	"context"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// RoutesVerb returns the command "paas routes".
func RoutesVerb() *command.Verb {
	return &command.Verb{Name: "routes", Hidden: true,
		Summary: "list the API routes and their required permissions", Needs: command.NeedsServer,
		Run: func(ctx context.Context, in *command.Invocation) error {
			list, err := in.Client.Routes(ctx)
			if err != nil {
				return err
			}
			return in.Print(list, func(o *display.Output) {
				var rows [][]string
				for _, r := range list {
					rule := r.Scope.String()
					if r.Role > cluster.RoleNone { // servers before roles name none
						rule = r.Role.String()
					}
					switch {
					case r.Public:
						rule = "public: " + r.Reason
					case r.Once:
						rule = "one-time token"
					case r.App:
						rule += " on the app"
					case r.Filtered:
						rule += ", what it may see"
					}
					if r.Own {
						rule += ", or a person for their own"
					}
					rows = append(rows, []string{r.Method, r.Path, rule, r.Summary})
				}
				o.Table([]string{"METHOD", "PATH", "RULE", "SUMMARY"}, rows)
			})
		}}
}
