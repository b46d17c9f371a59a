package databases

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/data/backups"
	"paas/server/data/nodeio"
	"paas/server/data/volumes"
	"paas/services"
	"paas/store/command"
)

func (s *Manager) CreateService(ctx context.Context, in api.CreateService, send func(api.Progress)) (*api.DeployResult, error) {
	if err := s.checkCreation(ctx, in); err != nil {
		return nil, err
	}
	r := control.NewReport(send)
	if in.Disk == cluster.DefaultDisk {
		in.Disk = ""
	}
	volumes.AwaitOffer(ctx, s.Plane, cluster.VolumeLocation{Disk: in.Disk})
	if in.From != "" {
		return s.restore(ctx, r, in)
	}
	return s.createAndReport(ctx, r, in, nil)
}

// checkCreation refuses a request before it can learn anything about nodes or backups.
func (s *Manager) checkCreation(ctx context.Context, in api.CreateService) error {
	if in.From != "" && in.For != "" {
		return cluster.Invalid("service", "nothing was restored").Because("a restored database cannot be linked at once").
			WithHint("link it when it runs")
	}
	if in.For != "" {
		if err := s.checkAppToLink(ctx, in); err != nil {
			return err
		}
	}
	if in.InProject == "" {
		return nil
	}
	err := cmp.Or(in.InProject.Validate(), in.Name.Validate())
	if err == nil && !rest.ActorFrom(ctx).May(cluster.RoleDeveloper, in.Name) { // otherwise it may finish an earlier attempt
		err = s.Authorize(command.CreateService{By: s.By(ctx), Name: in.Name, AdoptedBy: in.InProject})
	}
	if err == nil {
		_, err = s.Store.State().FindProject(in.InProject)
	}
	return err
}

// checkAppToLink refuses a database that could not be linked to the app that it is for.
func (s *Manager) checkAppToLink(ctx context.Context, in api.CreateService) error {
	if err := cmp.Or(in.For.Validate(), rest.ActorFrom(ctx).Need(cluster.RoleDeveloper, in.For)); err != nil {
		return err
	}
	_, app, err := s.FindApp(ctx, in.For)
	if err != nil {
		return err
	}
	recipe, err := services.Find(in.Kind)
	if err := cmp.Or(app.NoService("it cannot be linked to another one"), err); err != nil {
		return err
	}
	if refused := app.CheckFreeVariable(recipe.Variable, in.Name); refused != nil {
		return refused.WithFixes(cluster.NewFix("create it without a link", "paas databases create %s %s", in.Kind, in.Name),
			cluster.NewFix("then link it with another variable", "paas links add %s %s --as NAME", in.For, in.Name))
	}
	return nil
}

// link links an app to its new database. It does not wait for the rollout.
func (s *Manager) link(ctx context.Context, r *control.Report, app, database cluster.AppName) error {
	r.Step("Linking %s to %s", app, database)
	_, err := linkService{s.Deployer, s.nodes}.Link(ctx, app, api.CreateLink{To: database})
	if err != nil {
		return cluster.Conflict("link", "%s was created, but %s was not linked to it", database, app).
			Because("%s", control.FailureText(err)).WithFix("link it", "paas links add %s %s", app, database)
	}
	return nil
}

// createAndReport is create with a report of the result. A request that is refused before anything is recorded has none.
func (s *Manager) createAndReport(ctx context.Context, r *control.Report, in api.CreateService, backup *backups.Restoration) (*api.DeployResult, error) {
	res, err := s.create(ctx, r, in, nil, backup)
	if res == nil {
		return nil, err
	}
	if err == nil && in.For != "" {
		err = s.link(ctx, r, in.For, in.Name)
	}
	return s.Finish(ctx, r, in.Name, res, err)
}

// planOf returns the plan of a service; the zero value if it is gone.
func planOf(st *cluster.State, name cluster.AppName) services.Plan {
	if app, _, err := nodeio.ServiceIn(st, name); err == nil {
		if release, err := st.Release(name, app.Current); err == nil {
			return services.PlanOf(*app.Service, release)
		}
	}
	return services.Plan{}
}

// create records a new service and starts it. It gets the passwords of twin and the data of backup, which may be nil.
// Other creations of the name wait until it runs or is removed again.
func (s *Manager) create(
	ctx context.Context, r *control.Report, in api.CreateService, twin *cluster.App, backup *backups.Restoration,
) (*api.DeployResult, error) {
	leave, err := s.creationTurn(ctx, r, in.Name)
	if err != nil {
		return nil, err
	}
	leave = sync.OnceFunc(leave)
	defer leave()
	record, l, err := s.describeService(ctx, in, twin)
	if err != nil {
		return nil, err
	}
	warnOfDroppedSettings(r, in, l)
	if _, err = s.Store.Propose(ctx, record); err != nil &&
		(record.Restore || twin != nil || !unfinished(s.Store.State(), in.Name, record.Service)) {
		return nil, err
	}
	res := &api.DeployResult{App: in.Name}
	session, err := s.Begin(ctx, r, in.Name)
	if err == nil {
		defer session.End() // no other change may restart the database before it is open
		res, err = session.Result, s.start(ctx, session, l, backup)
	}
	if err != nil {
		if err := s.undo(ctx, in.Name); err != nil {
			s.Log.Warn("failed to remove a database that did not start", "app", string(in.Name), "err", err)
		}
		return res, err
	}
	leave()
	return res, s.openService(ctx, r, in.Name, standbyOf(in))
}

// creationTurn waits until no other request creates a service of the name.
func (s *Manager) creationTurn(ctx context.Context, r *control.Report, name cluster.AppName) (leave func(), err error) {
	what := "the creation of " + string(name) + " by " + s.By(ctx).Actor
	return s.creations.Enter(ctx, name, what, func(ahead string) { r.Step("Waiting for %s", ahead) })
}

// describeService checks a new service, and returns the command that records it and its first release.
func (s *Manager) describeService(
	ctx context.Context, in api.CreateService, twin *cluster.App,
) (create command.CreateService, l launch, err error) {
	recipe, err := services.Find(in.Kind)
	if err != nil {
		return create, l, err
	}
	plan, err := recipe.FindPlan(in.Plan)
	if err == nil {
		plan.CPUMilli = in.CPUMilli
		plan, err = recipe.WithConnections(plan, in.Connections)
	}
	if err != nil {
		return create, l, err
	}
	if err := checkPlanLevel(s.Store.State(), plan); err != nil {
		return create, l, err
	}
	if create, err = createCommand(s.Store.State(), in, recipe, plan); err != nil {
		st := s.Store.State()
		return create, l, control.WithRoomFixes(ctx, st, scheduler.LackOfNew(st, *plan.Size(), create.Node), err)
	}
	if in.Disk != "" && !in.Reuse {
		if err := s.volumes.CheckDisk(create.Node, in.Disk, 0, "database "+string(in.Name)+" was not created"); err != nil {
			return create, l, err
		}
	}
	l = launch{recipe: recipe, service: create.Service, plan: plan}
	l.Description = fmt.Sprintf("Create %s, plan %s", create.Service, plan.Name)
	create.By = s.By(ctx)
	if twin == nil {
		create.Login, err = newLogin(s.Deployer.Plane, recipe, "")
	} else {
		var config map[string]cluster.Redacted
		config, err = s.Unseal(twin.Key(), twin.Config)
		create.Login, l.peerPassword = twin.Logins[0], config[services.PeerPassword]
	}
	return create, l, err
}

// openService lets apps log in to a new service that runs, and adds its standby unless that is "".
func (s *Manager) openService(ctx context.Context, r *control.Report, name cluster.AppName, standby string) error {
	if err := s.applyLoginsWhenUp(ctx, name); err != nil {
		return err
	}
	_ = s.applySettings(ctx, name) // maintainSettings tries again
	if standby == "" {
		return nil
	}
	return s.addStandby(ctx, r, name, api.ChangeStandby{Action: standby})
}

// standbyOf returns the action of api.ChangeStandby that a new service asks for; "" for none.
func standbyOf(in api.CreateService) string {
	switch {
	case in.Sync:
		return api.StandbySync
	case in.Standby:
		return api.StandbyAsync
	}
	return ""
}

// createCommand checks a new service, and returns its command without actor and login.
func createCommand(
	st *cluster.State, in api.CreateService, recipe *services.Recipe, plan services.Plan,
) (c command.CreateService, err error) {
	c = command.CreateService{Name: in.Name, Path: recipe.Path, Reuse: in.Reuse, Restore: in.From != "", Parent: in.Parent,
		Project: in.Project, AdoptedBy: in.InProject, Disk: in.Disk}
	if c.Service, err = recipe.Service(in.Version); err != nil {
		return c, err
	}
	extensions := in.Extensions
	if in.Reuse {
		former := formerService(st, in.Name, c.Service)
		extensions, in.Inherited = slices.Concat(extensions, former.Extensions), former.AllSettings()
	}
	if c.Service, err = withFirstSettings(in, recipe, c.Service, plan); err != nil {
		return c, err
	}
	if c.Service, err = recipe.WithExtensions(c.Service, extensions); err != nil {
		return c, err
	}
	c.Service.Cache = in.Cache
	if in.Cache && !recipe.Cache {
		return c, cluster.Invalid("service_kind", "%s cannot be a cache", recipe.Kind).WithoutFlag("cache")
	}
	if !in.Cache && in.Parent == "" {
		c.Archive = cluster.ArchiveID(identity.NewID())
	}
	if c.Node, err = requestedNode(st, in); err != nil {
		return c, err
	}
	if err := RoomFor(st, in.Name, c.Service, plan); err != nil {
		return c, err
	}
	if c.Node == "" && !in.Reuse && (c.Restore || standbyOf(in) != "") {
		if c.Node, err = scheduler.PickNode(st, cluster.Process{MemoryBytes: plan.MemoryBytes}, ""); err != nil {
			return c, err
		}
	}
	if standbyOf(in) != "" {
		if err = checkStandbyMode(recipe, standbyOf(in)); err == nil && c.Node != "" {
			_, err = nodeForStandby(st, c.Node, plan, "")
		}
	}
	if err != nil {
		return c, err
	}
	return c, roomOn(st, in.Name, plan, c.Node)
}

// requestedNode returns the node that a new service names or whose disk it asks for; "" if it leaves that open.
func requestedNode(st *cluster.State, in api.CreateService) (node cluster.NodeID, err error) {
	if in.Node != "" {
		node, err = control.NodeNamed(st, in.Node)
	}
	if err != nil || in.Reuse { // the command refuses to move reused data
		return node, err
	}
	return st.NodeOffering(cluster.VolumeLocation{Disk: in.Disk}, node)
}

// formerService returns the last service that used the volume of s, as far as its archive is kept.
func formerService(st *cluster.State, name cluster.AppName, s cluster.Service) cluster.Service {
	for _, x := range slices.Backward(backups.ArchivesOf(st, name)) {
		if x.Service != nil && x.Volume == s.Volume() {
			return *x.Service
		}
	}
	return cluster.Service{}
}

// unfinished reports whether an earlier creation of the same service was interrupted, as by a leader change.
func unfinished(st *cluster.State, name cluster.AppName, service cluster.Service) bool {
	if v, err := st.Volume(name, service.Volume()); err != nil || v.Incomplete || v.Copy != nil {
		return false
	}
	app, err := st.App(name)
	return err == nil && reflect.DeepEqual(app.Service, &service) && app.Current == 0 && st.ActiveDeployment(name) == nil
}

// undo removes a service whose creation failed, unless its rollout continues. A volume that a container has used stays.
func (s *Manager) undo(ctx context.Context, name cluster.AppName) error {
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	st, app, err := s.FindApp(ctx, name)
	if err != nil || app.Service == nil || app.Current != 0 || st.ActiveDeployment(name) != nil {
		return err
	}
	if err := s.remove(ctx, name); err != nil {
		return err
	}
	volume, err := s.Store.State().Volume(name, app.Service.Volume())
	if err == nil && !volume.Written {
		_, err = s.Store.Propose(ctx, command.DestroyVolume{By: s.CleanupBy(ctx), App: name, Name: volume.Name})
	}
	return err
}

// remove destroys a database that the caller has created, and waits until it is gone. Its volumes stay.
func (s *Manager) remove(ctx context.Context, name cluster.AppName) error {
	if _, err := s.Store.Propose(ctx, command.DestroyApp{By: s.CleanupBy(ctx), Name: name}); err != nil {
		return err
	}
	return s.Until(ctx, func(st *cluster.State) (bool, error) { return st.LookupApp(name) == nil, nil })
}
