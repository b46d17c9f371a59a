package deploys

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// dataRollbackIn reads the release from the path, and the optional fields before, database, volume and keep_config.
func dataRollbackIn(v *web.Visit) (in api.DataRollback, err error) {
	in.KeepConfig = keepsConfig(v)
	in.To, err = releaseOf(v.Request.PathValue("release"))
	if before := v.Request.FormValue("before"); err == nil && before != "" {
		in.Before, err = releaseOf(before)
	}
	for name := range strings.FieldsSeq(strings.Join(v.Request.Form["database"], " ")) {
		in.Databases = append(in.Databases, cluster.AppName(name))
	}
	in.Volumes = slices.Collect(strings.FieldsSeq(strings.Join(v.Request.Form["volume"], " ")))
	return in, err
}

func dataRollbackPath(v *web.Visit, to cluster.ReleaseVersion) string {
	return v.AppPath("/releases/" + to.String() + "/back/data")
}

// offerDataRollback adds the button for a rollback with data if to or a later release has a release command, or a
// later deployment has a restore point.
func offerDataRollback(
	ctx context.Context, v *web.Visit, c *web.Confirmation, a *api.AppInfo, to cluster.ReleaseVersion, all []cluster.Release,
) {
	deployments, _ := v.API.Deployments(ctx, a.Name) // the dialog works without the button
	offered := slices.ContainsFunc(deployments, func(x cluster.Deployment) bool { return x.Release > to && !x.DataAt.IsZero() })
	for _, r := range all {
		if _, migrates := r.Processes[cluster.ProcessRelease]; migrates && r.Version >= to && len(a.Links) > 0 && a.Child == nil {
			offered = true
		}
	}
	if offered {
		c.Other = &web.Link{Name: "Roll back with data…", Address: dataRollbackPath(v, to)}
	}
}

// dataRollbackOf returns the button on the page of a deployment, or nil. The rollback dialog cannot offer these two cases,
// because they may lead to the current release.
func dataRollbackOf(v *web.Visit, a *api.AppInfo, x *cluster.Deployment) *web.Link {
	address := dataRollbackPath(v, x.From) + "?before=" + x.Release.String()
	switch {
	case x.SwapsData:
		return &web.Link{Name: "Undo…", Address: address}
	case !x.DataAt.IsZero() && x.From != 0 && x.State.Ended(),
		x.Failure != nil && !x.CommandAt.IsZero() && x.From != 0 && len(a.Links) > 0 && a.Child == nil:
		return &web.Link{Name: "Roll back with data…", Address: address}
	}
	return nil
}

func askDataRollback(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	in, err := dataRollbackIn(v)
	if err != nil {
		return nil, err
	}
	if v.Request.Form.Has("choose") {
		return askDatabases(ctx, v, a, in, "")
	}
	p, err := v.API.Preview(ctx, a.Name, api.PreviewRequest{DataRollback: &in})
	if e, ok := errors.AsType[*cluster.Error](err); ok && e.AllFixes().OfferFlag("database") {
		return askDatabases(ctx, v, a, in, e.Reason)
	} else if err != nil {
		return nil, err
	}
	data := web.Changes{Title: "Data"}
	for _, line := range p.Data.LinesWith(func(t time.Time) string { return t.In(v.Zone()).Format(time.DateTime + " MST") }) {
		data.Lines = append(data.Lines, web.Change{Sign: line.Sign, Text: line.Text})
	}
	c := &web.Confirmation{Question: fmt.Sprintf("Roll back %s and its data to %s?", a.Name, in.To), Button: "Roll back code and data",
		Keep: "Keep " + a.Current.String(), Back: v.AppPath("/deploys"), Action: dataRollbackPath(v, in.To),
		Name: string(a.Name), Risky: true, Fields: map[string]string{"plan": p.Data.ID, "before": p.Data.Before.String()},
		Text: []string{"The present data is kept, so you can undo this."}, Changes: []web.Changes{data}}
	c.Fields["database"] = strings.Join(v.Request.Form["database"], " ")
	c.Fields["volume"] = strings.Join(in.Volumes, " ")
	if len(p.Data.Databases)+len(p.Data.Volumes) > 1 {
		c.Other = &web.Link{Name: "Choose data…", Address: c.Action + "?choose=1&before=" + p.Data.Before.String()}
	}
	c.ShowPreview(p)
	offerKeepConfig(v, c, p)
	return web.Confirm(v.AppView(a, "", "Rollback", "/deploys"), c, in.Command(a.Name)), nil
}

// databaseChoice is the form that selects the databases and volumes of a rollback.
type databaseChoice struct {
	Action, Back, Refusal string
	Before                cluster.ReleaseVersion
	Databases             []cluster.AppName
	Volumes               []string
}

func askDatabases(ctx context.Context, v *web.Visit, a *api.AppInfo, in api.DataRollback, refusal string) (*web.View, error) {
	choice := databaseChoice{Action: dataRollbackPath(v, in.To), Back: v.AppPath("/deploys"), Refusal: refusal, Before: in.Before}
	for _, l := range a.Links {
		switch db, err := v.API.App(ctx, l.To); {
		case cluster.KindOf(err) == cluster.KindForbidden, cluster.KindOf(err) == cluster.KindNotFound:
		case err != nil:
			return nil, err
		case db.Service != nil && !db.Service.Cache:
			choice.Databases = append(choice.Databases, db.Name)
		}
	}
	choice.Volumes = volumeChoices(ctx, v, in)
	page := v.AppView(a, "rollback-databases", "Rollback", "/deploys")
	page.Command, page.Body = in.Command(a.Name), choice
	return page, nil
}

// volumeChoices returns the volumes of the preview. If that is refused, it returns those that the app has attached.
func volumeChoices(ctx context.Context, v *web.Visit, in api.DataRollback) (names []string) {
	if p, err := v.API.Preview(ctx, v.AppName(), api.PreviewRequest{DataRollback: &in}); err == nil {
		for _, volume := range p.Data.Volumes {
			names = append(names, volume.Name)
		}
		return names
	}
	all, _ := v.API.Volumes(ctx, v.AppName()) // the form still offers the databases
	for _, volume := range all {
		if volume.Attached() {
			names = append(names, api.VolumeLabel(v.AppName(), volume.App, volume.Name))
		}
	}
	return names
}

func rollBackData(_ context.Context, v *web.Visit) (api.TaskStep, error) {
	in, err := dataRollbackIn(v)
	in.IfPlan = v.Form().Text("plan")
	if err == nil {
		err = v.CheckTypedName(string(v.AppName()))
	}
	return api.TaskStep{DataRollback: &in}, err
}
