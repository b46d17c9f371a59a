package databases

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/data/nodeio"
	"paas/services"
	"paas/store/command"
)

func (s *Manager) ScaleService(ctx context.Context, name cluster.AppName, in api.ScaleService) (*api.DeployResult, error) {
	if in.Plan == "" && in.Connections == nil && in.CPUMilli == 0 && len(in.Settings) == 0 {
		return nil, cluster.Invalid("plan", "no plan or connection limit was specified").WithHint("choose one of: " + services.Plans())
	}
	if _, err := services.FindPlan(in.Plan); err != nil { // before waiting for the turn
		return nil, err
	}
	what := "a plan change"
	if len(in.Settings) > 0 {
		what = "a change of settings"
	}
	res, err := s.Change(ctx, name, what, func(st *cluster.State, app *cluster.App) (command.Command, error) {
		c, err := PlanChange(st, name, in)
		if err != nil {
			return nil, err
		}
		release, err := s.releaseFor(ctx, app, c)
		switch {
		case len(in.Settings) > 0:
			return command.ConfigureService{By: s.By(ctx), App: name, Settings: c.Service.Settings, Release: release}, err
		case release != nil:
			return *release, err
		}
		return nil, err
	})
	if err != nil || len(in.Settings) == 0 {
		return res, err
	}
	return res, s.applyChangedSettings(ctx, res, slices.Sorted(maps.Keys(in.Settings)))
}

// Change is the result that a request to scale or configure a database will have.
type Change struct {
	Service   cluster.Service
	Was, Plan services.Plan
	Restarts  bool
	Recipe    *services.Recipe
	current   *cluster.Release
}

// PlanChange checks a request without changing anything.
func PlanChange(st *cluster.State, name cluster.AppName, in api.ScaleService) (*Change, error) {
	app, recipe, err := nodeio.ServiceIn(st, name)
	if err != nil {
		return nil, err
	}
	now, err := st.Release(name, app.Current)
	if err != nil {
		return nil, err
	}
	c := &Change{Recipe: recipe, current: now, Was: services.PlanOf(*app.Service, now)}
	if c.Plan, err = scaledPlan(recipe, c.Was, in); err != nil {
		return nil, err
	}
	if c.Service, err = recipe.WithSettings(name, *app.Service, c.Plan, in.Settings); err != nil {
		return nil, err
	}
	if c.Restarts = c.Plan != c.Was || recipe.Restarts(now, c.Service); !c.Restarts {
		return c, nil
	}
	if missing := services.MissingExtensions(*app.Service, now); len(missing) > 0 {
		return nil, cluster.Conflict("service", "%s was not scaled", name).
			Because("the installation of %s is unfinished", strings.Join(missing, " and ")).
			WithFix("finish it first", "paas databases upgrade %s", name)
	}
	if c.Plan != c.Was {
		err = cmp.Or(checkPlanLevel(st, c.Plan), RoomFor(st, name, *app.Service, c.Plan))
	}
	if err != nil {
		return c, err
	}
	return c, recipe.CheckStandby(app, c.Service)
}

// checkPlanLevel refuses a plan that an older leader would lose or fail to restore.
func checkPlanLevel(st *cluster.State, plan services.Plan) error {
	if plan.IsCustom() || plan.CPUMilli != 0 {
		return command.CheckLevel(st, command.ConfigureService{})
	}
	return nil
}

// releaseFor returns nil unless c restarts the database.
func (s *Manager) releaseFor(ctx context.Context, app *cluster.App, c *Change) (_ *command.CreateRelease, err error) {
	if !c.Restarts {
		return nil, nil
	}
	next := &command.CreateRelease{By: s.By(ctx), App: app.Name, Description: "Plan " + c.Plan.Name, Image: c.current.Image,
		Prebuilt: c.current.Prebuilt}
	if c.Plan.Connections != c.Was.Connections {
		next.Description += fmt.Sprintf(", %d connections", c.Plan.ConnectionLimit())
	}
	if c.Plan.CPUMilli != c.Was.CPUMilli {
		next.Description += fmt.Sprintf(", cpu %g", float64(c.Plan.CPUMilli)/1000)
	}
	if changes := app.Service.SettingChanges(c.Service); c.Plan == c.Was && changes != nil {
		next.Description = fmt.Sprintf("Set %.150s", strings.Join(changes, ", "))
	}
	next.Processes, next.Rollout = c.Recipe.Release(c.Service, c.Plan)
	if c.Plan.MemoryBytes < c.Was.MemoryBytes {
		next.Rollout.MinHealthy = c.Plan.FillTime()
	}
	next.DefaultConfig, err = s.defaults(app, "")
	return next, err
}

// scaledPlan applies a request to the current plan. A connection limit or CPU reservation that a user has set outlasts a
// change of the plan.
func scaledPlan(recipe *services.Recipe, was services.Plan, in api.ScaleService) (services.Plan, error) {
	plan, err := recipe.FindPlan(cmp.Or(in.Plan, was.Name))
	if err != nil {
		return plan, err
	}
	plan.CPUMilli = max(0, cmp.Or(in.CPUMilli, was.CPUMilli))
	return recipe.WithConnections(plan, *cmp.Or(in.Connections, &was.Connections))
}

// Resize is ScaleService for a process type of a database. A zero size stays as it is. A standby has the size of its primary.
func (s *Manager) Resize(ctx context.Context, db *cluster.App, t cluster.ProcessType, memoryBytes, cpuMilli int64) (*api.DeployResult, error) {
	if t != db.Service.Process() && t != db.Service.Standby() {
		return nil, cluster.NotFound("process_type", "database %s has no process type %s", db.Name, t).
			WithFix("list them", "paas ps -a %s", db.Name)
	}
	in := api.ScaleService{CPUMilli: cpuMilli}
	if memoryBytes != 0 {
		in.Plan = services.PlanWith(memoryBytes).Name
	}
	return s.ScaleService(ctx, db.Name, in)
}
