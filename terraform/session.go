package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"paas/api"
	"paas/cluster"
)

// session is the API for the duration of one operation.
type session struct {
	*api.Client
	diags *diag.Diagnostics
	// log has the last output of a failed build or replica.
	log []string
	// created is set when a new object exists, although its creation may still fail.
	created bool
}

// maxLogLines limits the build output in an error.
const maxLogLines = 20

func (s *session) progress(p api.Progress) {
	switch p.Kind {
	case api.ProgressWarning:
		s.diags.AddWarning(p.Text, "")
	case api.ProgressLine:
		s.log = append(s.log[max(0, len(s.log)-maxLogLines):], p.Text)
	case api.ProgressDone:
		s.log = nil
	}
	if p.Log != nil {
		s.log = p.Log
	}
}

// await waits for the deployment of a change, if it has one.
func (s *session) await(ctx context.Context, change func() (*api.DeployResult, error)) error {
	result, err := change()
	if err != nil || result.Deployment == "" {
		return err
	}
	return s.WatchDeployment(ctx, result.App, result.Deployment, s.progress)
}

// find returns an app or database by its current or a former name, so that a rename is drift and not a loss.
func (s *session) find(ctx context.Context, name cluster.AppName) (*api.AppInfo, error) {
	if err := name.Validate(); err != nil {
		return nil, err
	}
	app, err := s.App(ctx, name)
	if cluster.KindOf(err) != cluster.KindNotFound {
		return app, err
	}
	all, err := s.Apps(ctx)
	if err != nil {
		return nil, err
	}
	for _, a := range all {
		if slices.Contains(a.FormerNames, name) {
			return s.App(ctx, a.Name)
		}
	}
	return nil, fmt.Errorf("app %s: %w", name, errGone)
}

// rename gives the app that was called old a name, and returns it.
func (s *session) rename(ctx context.Context, old, name cluster.AppName) (*api.AppInfo, error) {
	app, err := s.find(ctx, old)
	if err != nil || app.Name == name {
		return app, err
	}
	return s.RenameApp(ctx, app.Name, api.RenameApp{Name: name})
}

// destroy destroys an app or database, and warns of the volumes that stay. It does not follow a rename.
func (s *session) destroy(ctx context.Context, name cluster.AppName) error {
	if err := s.DestroyApp(ctx, name, name); cluster.KindOf(err) == cluster.KindNotFound {
		return errGone
	} else if err != nil {
		return err
	}
	volumes, _ := s.Volumes(ctx, name) // the app is gone, whether or not there is a warning
	for _, v := range volumes {
		s.diags.AddWarning(fmt.Sprintf("volume %s of %s was kept", v.Name, name),
			fmt.Sprintf("To delete its data: paas volumes destroy %s -a %s", v.Name, name))
	}
	return nil
}
