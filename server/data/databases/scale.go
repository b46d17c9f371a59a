package databases

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/data/nodeio"
	"paas/services"
	"paas/store/command"
)

func (s *Manager) ScaleService(ctx context.Context, name cluster.AppName, in api.ScaleService) (*api.DeployResult, error) {
	if in.Plan == "" && in.Connections == nil {
		return nil, cluster.Invalid("plan", "no plan or connection limit was specified").WithHint("choose one of: " + services.Plans())
	}
	if _, err := services.FindPlan(in.Plan); err != nil { // before waiting for the turn
		return nil, err
	}
	return s.Change(ctx, name, "a plan change", func(st *cluster.State, _ *cluster.App) (command.Command, error) {
		app, recipe, err := nodeio.ServiceIn(st, name)
		if err != nil {
			return nil, err
		}
		now, err := st.Release(name, app.Current)
		if err != nil {
			return nil, err
		}
		was := services.PlanOf(*app.Service, now)
		plan, err := scaledPlan(recipe, was, in)
		if err != nil || plan == was {
			return nil, err
		}
		if missing := services.MissingExtensions(*app.Service, now); len(missing) > 0 {
			return nil, cluster.Conflict("service", "%s was not scaled", name).
				Because("the installation of %s is unfinished", strings.Join(missing, " and ")).
				WithFix("finish it first", "paas databases upgrade %s", name)
		}
		if err := RoomFor(st, name, *app.Service, plan); err != nil {
			return nil, err
		}
		next := command.CreateRelease{By: s.By(ctx), App: name, Description: "Plan " + plan.Name, Image: now.Image, Prebuilt: now.Prebuilt}
		if plan.Connections != was.Connections {
			next.Description += fmt.Sprintf(", %d connections", plan.ConnectionLimit())
		}
		next.Processes, next.Rollout = recipe.Release(*app.Service, plan)
		next.DefaultConfig, err = s.defaults(app, "")
		if plan.MemoryBytes < was.MemoryBytes {
			next.Rollout.MinHealthy = plan.FillTime()
		}
		return next, err
	})
}

// scaledPlan applies a request to the current plan. A connection limit that a user has set outlasts a change of the plan.
func scaledPlan(recipe *services.Recipe, was services.Plan, in api.ScaleService) (services.Plan, error) {
	plan, err := recipe.FindPlan(cmp.Or(in.Plan, was.Name))
	if err != nil {
		return plan, err
	}
	return recipe.WithConnections(plan, *cmp.Or(in.Connections, &was.Connections))
}
