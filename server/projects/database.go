package projects

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/services"
)

// ensureDatabase creates a managed database, or changes its plan, settings and standby.
func (p *pass) ensureDatabase(ctx context.Context, s *service) error {
	if s.Database == nil {
		return nil
	}
	defer func() {
		if p.report != nil {
			p.st = p.Store.State()
		}
	}()
	if x := p.st.ActiveDeployment(s.plan.App); x != nil { // left by an interrupted apply
		if err := p.config.Deployer.Watch(ctx, p.report, x.App, x.ID); err != nil {
			return err
		}
		p.st = p.Store.State()
	}
	if p.current(s) == nil {
		return p.createDatabase(ctx, s)
	}
	if err := cmp.Or(checkDatabase(p.app(s), s.Database), p.checkDatabaseDisk(s)); err != nil {
		return err
	}
	if err := p.scaleDatabase(ctx, s); err != nil {
		return err
	}
	was, want := standbyOf(p.app(s)), s.Database.Standby
	if want == "" || want == was {
		return nil
	}
	if !slices.Contains([]string{api.StandbyAsync, api.StandbySync, api.StandbyOff}, want) {
		return cluster.Invalid("project", "unknown standby mode %.20q", want).Because("valid values: async, sync, off")
	}
	if want == api.StandbyOff && p.actor.Restriction != "" {
		return p.actor.Restriction.Refusal("remove a standby")
	}
	s.record(change, "standby", "%s → %s", was, want)
	if p.report == nil {
		return p.foresee(func(d *cluster.Draft) {
			app := *p.app(s)
			app.Pair = nil
			if want != api.StandbyOff {
				app.Pair = &cluster.Pair{Sync: want == api.StandbySync}
			}
			d.PutApp(app)
		})
	}
	_, err := p.config.Databases.ChangeStandby(ctx, s.plan.App, api.ChangeStandby{Action: want}, p.forward)
	return err
}

// forward passes on the progress of a part of the apply, without its end.
func (p *pass) forward(progress api.Progress) {
	if progress.Kind != api.ProgressDone {
		p.report.Send(progress)
	}
}

func standbyOf(app *cluster.App) string {
	switch {
	case app.Pair == nil:
		return api.StandbyOff
	case app.Pair.Sync:
		return api.StandbySync
	}
	return api.StandbyAsync
}

func (p *pass) createDatabase(ctx context.Context, s *service) error {
	db := s.Database
	in := api.CreateService{Name: s.plan.App, Kind: db.Kind, Version: db.Version, Plan: db.Plan, Cache: db.Cache, Settings: db.Settings,
		Extensions: db.Extensions, Standby: db.Standby == api.StandbyAsync, Sync: db.Standby == api.StandbySync, Project: new(p.member(s)),
		CPUMilli: max(0, db.CPUMilli)}
	if recipe, err := services.Find(db.Kind); err == nil && p.app(s) == nil {
		service, _ := recipe.Service(db.Version) // DraftService reports a wrong version
		if left, err := p.st.Volume(in.Name, service.Volume()); err == nil {
			if in.Reuse = db.Reuse || !left.Written; !in.Reuse { // an interrupted creation leaves an empty volume
				return cluster.Conflict("volume_exists", "an earlier database %s has left its data in volume %s", in.Name, left.Name).
					WithFixes(cluster.Fix{Text: "to keep that data, add reuse: true to x-paas.managed"},
						cluster.NewFix("or destroy it", "paas volumes destroy %s -a %s", left.Name, in.Name))
			}
		}
	}
	if !in.Reuse { // reused data stays on its disk
		in.Disk = db.Disk
	}
	if p.report != nil {
		p.report.Step("Creating database %s", in.Name)
		_, err := p.config.Databases.CreateService(p.withStandbyConsent(ctx, in.Name), in, p.forward)
		return err
	}
	create, release, err := p.config.Databases.DraftService(ctx, in)
	if err != nil {
		return err
	}
	p.noteRenamedDatabase(s)
	for v := range p.st.VolumesOf(in.Name) {
		if v.Written && !v.Destroyed && !in.Reuse {
			p.note(s, "x-paas.managed", "to use that data, name its version in the file, and add reuse: true to x-paas.managed",
				"the database starts empty, without the data that an earlier one has left in volume %s", v.Name)
		}
	}
	text := fmt.Sprintf("%s, plan %s", create.Service, cmp.Or(db.Plan, services.DefaultPlan))
	if in.CPUMilli != 0 {
		text += ", cpu " + cpuText(in.CPUMilli)
	}
	if in.Standby || in.Sync {
		text += ", " + db.Standby + " standby"
	}
	if in.Disk != "" {
		text += ", on disk " + in.Disk
	}
	s.record(add, "database", "%s", text)
	if p.app(s) == nil {
		if err := p.do(create); err != nil {
			return err
		}
	}
	s.recordSettings(cluster.Service{}, create.Service)
	release.Image = placeholder()
	err = p.do(release)
	p.serve(s)
	return err
}

// noteRenamedDatabase points out that a new database is empty, if one of its kind has left the file.
func (p *pass) noteRenamedDatabase(s *service) {
	for _, name := range slices.Sorted(maps.Keys(p.apps)) {
		old, err := p.st.App(p.apps[name])
		if err == nil && old.Service != nil && old.Service.Kind == s.Database.Kind && p.service(name) == nil &&
			!slices.Contains(p.project.Skipped, name) {
			p.note(s, "x-paas.managed", fmt.Sprintf("if it is the new name of %s, add x-paas: {app: %s}", name, old.Name),
				"the database starts empty, without the data of %s", name)
		}
	}
}

// checkDatabase refuses the changes that need a migration of the data.
func checkDatabase(app *cluster.App, want *api.ServiceDatabase) error {
	have := app.Service
	refused := cluster.Conflict("project", "database %s cannot be changed", app.Name)
	recipe, err := services.Find(have.Kind)
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(slices.Clone(want.Extensions), func(name string) bool {
		with, err := recipe.WithExtensions(*have, []string{name}) // the name may be an alias
		return err == nil && len(with.Extensions) == len(have.Extensions)
	})
	switch {
	case want.Kind == have.Kind && want.Cache && !have.Cache && recipe.Cache:
		return refused.Because("its cache mode is fixed").
			WithFix("to evict keys, omit cache and change a setting", "paas databases config %s maxmemory-policy=allkeys-lru", app.Name)
	case want.Kind != have.Kind || want.Cache != have.Cache:
		return refused.Because("it is %s, and its kind and cache mode are fixed", have).WithHint("add a service with another name")
	case want.Version != "" && want.Version != have.Version:
		return refused.Because("it is %s, and the file names version %.20s", have, want.Version).
			WithFix(fmt.Sprintf("name version %s in the file, or upgrade it first", have.Version), "paas databases upgrade %s", app.Name)
	case len(missing) > 0:
		return refused.Because("it lacks %.100s", strings.Join(missing, " and ")).WithFix("add extensions first", "paas databases upgrade --help")
	}
	return nil
}
