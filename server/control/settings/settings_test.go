package settings

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func values(text string) setting.Values {
	v := setting.Values{}
	for pair := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(pair, "=")
		v[name] = value
	}
	return v
}

func change(t *testing.T, m *Manager, text string) error {
	in := api.ChangeSettings{Set: map[string]cluster.Redacted{}}
	for name, value := range values(text) {
		in.Set[name] = cluster.Redacted(value)
	}
	_, err := m.ChangeSettings(t.Context(), in)
	return err
}

func mustChange(t *testing.T, m *Manager, text string) {
	t.Helper()
	if err := change(t, m, text); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
}

const first, second = "000000000000000a", "000000000000000b"

func withManager(t *testing.T, test func(*testing.T, *Manager)) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		for _, id := range []cluster.NodeID{first, second} {
			controltest.Propose(t, p, command.RegisterNode{By: control.Platform(), Node: cluster.Node{ID: id, Name: string(id),
				Zone: "a", Server: true, State: cluster.NodeUp, FeatureLevel: cluster.FeatureLevel}})
		}
		test(t, New(p, nil))
	})
}

func TestFlagsSeedButNeverOverrideOrTurnOff(t *testing.T) {
	withManager(t, func(t *testing.T, m *Manager) {
		const staging = "acme-email=a@example.com acme-directory=https://staging.test"
		for _, step := range []struct {
			server      cluster.NodeID // "" is a user
			given, want string
		}{
			{first, staging + " build-time=1m", staging + " build-time=1m"},
			{first, "", staging + " build-time=1m"},
			{second, "acme-email=b@example.com acme-profile=x build-time=2m build-memory=1G", staging + " acme-profile= build-time=1m build-memory=1G"},
			{first, "acme-email=a@example.com build-time=3m", "acme-email=a@example.com acme-directory= build-time=3m"},
			{"", "acme-email= build-time=", "acme-email= build-time="},
			{first, staging + " build-time=1m", "acme-email= acme-directory= build-time="},
		} {
			if step.server == "" {
				mustChange(t, m, step.given)
			} else if err := m.seed(t.Context(), step.server, values(step.given)); err != nil {
				t.Fatal(err)
			}
			for name, want := range values(step.want) {
				if got := m.EffectiveSettings(m.Store.State())[name]; got != want {
					t.Fatalf("after %+v: %s is %q", step, name, got)
				}
			}
		}
	})
}

func TestLeaderWithoutFlagsKeepsTheACMEOfItsRouter(t *testing.T) {
	withManager(t, func(t *testing.T, m *Manager) {
		had := mesh.ACMESettings{Directory: setting.LetsEncrypt, Email: "ops@example.com"}
		m.InheritACME(had)
		if got := m.Welcome().ACME; got != had {
			t.Errorf("before any flag is stored: %+v", got)
		}
		mustChange(t, m, "acme-profile=shortlived")
		if got := m.Welcome().ACME; got.Email != had.Email {
			t.Errorf("after another setting changed: %+v", got)
		}
		mustChange(t, m, "acme-email=")
		if got := m.Welcome(); got.ACME.Directory != "" || !got.ACMEChosen {
			t.Errorf("after a user turned it off: %+v", got)
		}
	})
}

func TestBadSettingsChangeNothing(t *testing.T) {
	withManager(t, func(t *testing.T, m *Manager) {
		mustChange(t, m, "domain=apps.test")
		controltest.CreateApp(t, m.Plane, "blog")
		controltest.CreateApp(t, m.Plane, "shop")
		controltest.Propose(t, m.Plane, command.AddDomain{By: control.Platform(), App: "shop", Host: "blog.new.test"})
		before := *m.Store.State().Settings()
		for bad := range strings.FieldsSeq(`acme-mail=x domain= domain=a_b domain=192.0.2.1 acme-email=ops acme-ca=text
			acme-directory=http://ca.test acme-eab-kid=alone acme-eab-key=! acme-second=https://ca.test acme-resolver=dns
			trust-proxy=0.0.0.0/0 build-time=0s build-memory=1M https-port=0 old-domains=a,b,c,d,e
			public-url=http://x.test public-url=https://x.test/path public-url=https://u@x.test
			public-url=https://blog.apps.test public-url=https://blog.new.test
			domain=new.test domain=blog.new.test domain=blog.apps.test old-domains=new.test`) {
			err := change(t, m, "build-cache-days=1 "+bad)
			if e, ok := errors.AsType[*cluster.Error](err); !ok || e.Hint == "" || !reflect.DeepEqual(*m.Store.State().Settings(), before) {
				t.Fatalf("%s: %v", bad, err)
			}
		}
	})
}

func TestSecretsAreNotListed(t *testing.T) {
	withManager(t, func(t *testing.T, m *Manager) {
		mustChange(t, m, "acme-email=ops@example.com acme-eab-kid=id acme-eab-key=c2VjcmV0+w==")
		all, err := m.Settings(t.Context())
		if err != nil || strings.Contains(fmt.Sprint(all), "c2VjcmV0") || m.ACME().MACKey != "c2VjcmV0-w" {
			t.Errorf("%v, %v; the key is %s", all, err, m.ACME().MACKey.Reveal())
		}
	})
}

func TestOldBaseDomainIsServedUntilItIsRemoved(t *testing.T) {
	withManager(t, func(t *testing.T, m *Manager) {
		by := control.Platform()
		mustChange(t, m, "domain=old.test old-domains=")
		controltest.CreateApp(t, m.Plane, "blog")
		controltest.Propose(t, m.Plane, command.AddDomain{By: by, App: "blog", Host: "www.test", Redirect: "blog.old.test"},
			command.AddDomain{By: by, App: "blog", Host: "blog.new.test"})
		serves := func(want string) {
			t.Helper()
			var got []string
			for _, rt := range m.Store.State().Routes().Routes {
				got = append(got, strings.TrimSuffix(string(rt.Host+">"+rt.Redirect), ">"))
			}
			if strings.Join(got, " ") != want {
				t.Errorf("routes are %v, want %s", got, want)
			}
		}
		mustChange(t, m, "domain=New.Test. public-url=https://panel.new.test/")
		serves("blog.new.test blog.old.test new.test old.test panel.new.test www.test>blog.new.test")
		if got := m.DashboardURL(); got != "https://panel.new.test" {
			t.Errorf("links lead to %s", got)
		}
		controltest.CreateApp(t, m.Plane, "shop")
		for _, c := range []command.Command{command.CreateApp{By: by, Name: "panel"},
			command.AddDomain{By: by, App: "shop", Host: "blog.old.test"}, command.AddDomain{By: by, App: "shop", Host: "old.test"},
			command.AddDomain{By: by, App: "shop", Host: "panel.new.test"}} {
			_, err := m.Store.Propose(t.Context(), c)
			controltest.WantError(t, err, cluster.KindConflict, "domain_taken")
		}
		mustChange(t, m, "old-domains= public-url=")
		serves("blog.new.test new.test shop.new.test www.test>blog.new.test")
	})
}
