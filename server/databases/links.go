package databases

import (
	"cmp"
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/server/deploy"
	"paas/services"
	"paas/store/command"
)

// linkService links apps to other apps and to databases.
type linkService struct{ *deploy.Deployer }

func (s linkService) Link(ctx context.Context, name cluster.AppName, in api.CreateLink) (*api.DeployResult, error) {
	if err := in.To.Validate(); err != nil {
		return nil, err
	}
	if !api.ActorFrom(ctx).May(cluster.RoleDeveloper, in.To) { // a link opens all its ports, and shows a service's password
		return nil, cluster.Errorf(cluster.KindForbidden, "link", "%s was not linked to %s", name, in.To).
			Because("this requires the developer role on both").
			WithHint(fmt.Sprintf("ask an owner of %s for access: paas access add YOU -a %[1]s", in.To))
	}
	return s.Change(ctx, name, "a link", func(st *cluster.State, app *cluster.App) (command.Command, error) {
		to, err := st.App(in.To)
		if err != nil {
			return nil, err
		}
		link, _ := app.LinkTo(in.To)
		usual, url, err := s.urlOf(st, to, link.Host)
		if err != nil {
			return nil, err
		}
		variable := cmp.Or(in.Variable, link.Variable, usual)
		config, err := s.Unseal(app.Key(), app.Config)
		if err != nil || link.Variable == variable && config[variable] == url {
			return nil, err
		}
		sealed, err := s.Seal(app.Key(), map[string]cluster.Redacted{variable: url})
		return command.LinkApp{By: s.By(ctx), App: name, To: in.To, Variable: variable, URL: sealed[variable],
			Replace: in.Replace || config[variable] == url}, err
	})
}

// urlOf returns the URL of an app or a service at host, and the variable in which apps usually expect it.
func (s linkService) urlOf(st *cluster.State, to *cluster.App, host cluster.Hostname) (variable string, url cluster.Redacted, err error) {
	if to.Service == nil {
		if rel, err := st.Release(to.Name, to.Current); err == nil && rel.LinkedProcess() == "" {
			return "", "", cluster.Conflict("link", "cannot link to %s", to.Name).Because("none of its processes has a port").
				WithHint("set a port in its paas.toml: [process.NAME] port = 8080")
		}
		return cluster.URLVariable(to.Name), cluster.Redacted("http://" + host), nil
	}
	if to.Current == 0 {
		return "", "", cluster.Conflict("link", "cannot link to %s yet", to.Name).Because("it has not started").
			WithHint("check its progress: paas status -a " + string(to.Name))
	}
	recipe, err := services.Find(to.Service.Kind)
	if err != nil {
		return "", "", err
	}
	url, err = serviceURL(s.Deployer.Plane, to, recipe, host)
	return recipe.Variable, url, err
}

func (s linkService) Unlink(ctx context.Context, name, to cluster.AppName) (*api.DeployResult, error) {
	if err := to.Validate(); err != nil {
		return nil, err
	}
	return s.Change(ctx, name, "an unlink", func(*cluster.State, *cluster.App) (command.Command, error) {
		return command.UnlinkApp{By: s.By(ctx), App: name, To: to}, nil
	})
}
