package command

import (
	"fmt"
	"slices"
	"testing"

	"paas/cluster"
)

func registryLogin(app cluster.AppName) cluster.RegistryLogin {
	return cluster.RegistryLogin{Registry: "example.com", App: app, Username: "ci", Password: sealed("token")}
}

func TestRegistryLoginsFollowTheirApp(t *testing.T) {
	r := withApp(t)
	scopes := func() (all []cluster.AppName) {
		for l := range r.state.Snapshot().State().RegistryLogins() {
			all = append(all, l.App)
		}
		return all
	}
	r.must(SetRegistryLogin{By: by(2), Login: registryLogin("blog")}, SetRegistryLogin{By: by(2), Login: registryLogin("")},
		SetRegistryLogin{By: by(3), Login: registryLogin("blog")}, RenameApp{By: by(4), Name: "blog", To: "news"})
	if got := scopes(); !slices.Equal(got, []cluster.AppName{"", "news"}) {
		t.Errorf("after a rename: %q", got)
	}
	r.must(DestroyApp{By: by(5), Name: "news"}, ApplyPlan{By: by(6), Plan: cluster.Plan{RemoveApps: []cluster.AppName{"news"}}})
	if got := scopes(); !slices.Equal(got, []cluster.AppName{""}) {
		t.Errorf("after a destroy: %q", got)
	}
	r.must(RemoveRegistryLogin{By: by(7), Registry: "example.com"})
	r.refuse(RemoveRegistryLogin{By: by(8), Registry: "example.com"}, cluster.KindNotFound, "registry")
}

func TestRegistryLoginsAreValidated(t *testing.T) {
	r := withApp(t)
	for code, change := range map[string]func(*cluster.RegistryLogin){
		"registry":          func(l *cluster.RegistryLogin) { l.Registry = "team" },
		"registry_user":     func(l *cluster.RegistryLogin) { l.Username = "a:b" },
		"registry_password": func(l *cluster.RegistryLogin) { l.Password = cluster.Secret{} },
	} {
		l := registryLogin("blog")
		change(&l)
		r.refuse(SetRegistryLogin{By: by(2), Login: l}, cluster.KindInvalid, code)
	}
	l := registryLogin("blog")
	for i := range cluster.MaxRegistryLogins {
		l.Registry = cluster.Registry(fmt.Sprintf("example.com/%d", i))
		r.must(SetRegistryLogin{By: by(3), Login: l})
	}
	r.must(SetRegistryLogin{By: by(4), Login: l}) // a replacement needs no room
	r.refuse(SetRegistryLogin{By: by(5), Login: registryLogin("blog")}, cluster.KindConflict, "registry_logins")
}
