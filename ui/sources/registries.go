package sources

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

type registriesPage struct {
	Logins []cluster.RegistryLogin
	// Scopes are the apps whose logins the user may change; "" stands for the whole cluster.
	Scopes []cluster.AppName
	// AnyApp is set if the user may also change the logins of apps that do not exist yet.
	AnyApp bool
}

// Manages reports whether the user may remove the logins of a scope.
func (p *registriesPage) Manages(app cluster.AppName) bool {
	return p.AnyApp && app != "" || slices.Contains(p.Scopes, app)
}

func showRegistries(ctx context.Context, v *web.Visit) (*web.View, error) {
	logins, err := v.API.RegistryLogins(ctx)
	if err != nil {
		return nil, err
	}
	apps, err := v.AppSummaries(ctx, api.AppQuery{})
	if err != nil {
		return nil, err
	}
	p := &registriesPage{Logins: logins, AnyApp: v.Actor.May(cluster.RoleDeveloper, "")}
	if v.Actor.May(cluster.RoleOperator, "") {
		p.Scopes = append(p.Scopes, "")
	}
	for i := range apps {
		if v.Actor.May(cluster.RoleDeveloper, apps[i].Name) {
			p.Scopes = append(p.Scopes, apps[i].Name)
		}
	}
	return v.ClusterView("registries", "Registries", "/registries").With("paas registry list", p), nil
}

func logIn(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	app := cluster.AppName(cmp.Or(f.Text("new-app"), f.Text("app")))
	_, err := v.API.LogInToRegistry(ctx, api.RegistryCredentials{Registry: f.Text("registry"), App: app,
		Username: f.Text("username"), Password: f.Password("password")})
	return "/registries", err
}

func askLogOut(_ context.Context, v *web.Visit) (*web.View, error) {
	return web.Confirm(v.ClusterView("", "Registries", "/registries"), &web.Confirmation{
		Question: fmt.Sprintf("Remove the login to %.200s?", v.Request.URL.Query().Get("registry")),
		Text:     []string{"Running apps are not affected. Deploys that need its private images will fail."},
		Action:   v.Request.URL.RequestURI(), Button: "Remove", Keep: "Cancel", Back: "/registries", Risky: true}, "paas registry logout REGISTRY"), nil
}

func logOut(ctx context.Context, v *web.Visit) (string, error) {
	query := v.Request.URL.Query()
	return "/registries", v.API.LogOutOfRegistry(ctx, query.Get("registry"), cluster.AppName(query.Get("app")))
}
