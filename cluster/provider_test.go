package cluster

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestGroupsGiveRoles(t *testing.T) {
	inApp := func(role Role, app AppName, more Role) Rights { return Rights{Role: role}.With(app, more) }
	ops, devs, blog := GroupRole{Group: "ops", Role: RoleOperator}, GroupRole{Group: "devs",
		Role: RoleDeveloper}, GroupRole{Group: "blog-team", Role: RoleDeveloper, App: "blog"}
	for name, c := range map[string]struct {
		provider Provider
		had      Rights
		groups   []string
		want     Rights
	}{
		"nobody gets anything by itself": {Provider{}, Rights{}, []string{"ops"}, Rights{}},
		"a group's role": {Provider{Groups: []GroupRole{ops, devs}}, Rights{}, []string{"devs", "x"},
			Rights{Role: RoleDeveloper}},
		"the highest of two": {Provider{Groups: []GroupRole{devs, ops}}, Rights{}, []string{"ops", "devs"},
			Rights{Role: RoleOperator}},
		"a group with its path": {Provider{Groups: []GroupRole{ops}}, Rights{}, []string{"/ops"}, Rights{Role: RoleOperator}},
		"in one app": {Provider{Groups: []GroupRole{blog}}, Rights{}, []string{"blog-team"},
			inApp(RoleNone, "blog", RoleDeveloper)},
		"the default beside it": {Provider{Groups: []GroupRole{blog}, Default: RoleViewer}, Rights{},
			[]string{"blog-team"}, inApp(RoleViewer, "blog", RoleDeveloper)},
		"a group left": {Provider{Groups: []GroupRole{ops}, Default: RoleViewer},
			Rights{Role: RoleOperator}, nil, Rights{Role: RoleViewer}},
		"a group of an app left": {Provider{Groups: []GroupRole{blog}}, inApp(RoleViewer, "blog", RoleDeveloper),
			nil, Rights{Role: RoleViewer}},
		"given by hand in an app": {Provider{Groups: []GroupRole{ops, blog}}, inApp(RoleNone, "shop", RoleOwner),
			[]string{"ops"}, inApp(RoleOperator, "shop", RoleOwner)},
		"given by hand, no group decides": {Provider{Default: RoleViewer}, Rights{Role: RoleOwner}, []string{"ops"},
			Rights{Role: RoleOwner}},
		"the default is for another domain": {Provider{Default: RoleViewer, Domains: []string{"example.org"}}, Rights{}, nil, Rights{}},
		"the default is for the email domain": {Provider{Default: RoleViewer,
			Domains: []string{"example.org", "Example.com"}}, Rights{}, nil, Rights{Role: RoleViewer}},
	} {
		if got := c.provider.RightsOf(c.had, c.groups, "maria@example.com"); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// Where any group has a role, only the user's groups decide. Elsewhere the user keeps the previous role.
func TestGroupsDecideWhereTheyHaveRoles(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		role := rapid.Custom(func(t *rapid.T) Role { return Role(rapid.IntRange(1, int(RoleOwner)).Draw(t, "role")) })
		group := rapid.SampledFrom([]string{"a", "b", "c"})
		p := Provider{Default: Role(rapid.IntRange(0, 2).Draw(rt, "default")),
			Groups: rapid.SliceOfN(rapid.Custom(func(t *rapid.T) GroupRole {
				return GroupRole{Group: group.Draw(t, "group"), Role: role.Draw(t, "given"),
					App: rapid.SampledFrom([]AppName{"", "blog", "shop"}).Draw(t, "app")}
			}), 0, 5).Draw(rt, "groups")}
		had, in := drawRights(rt, "had"), rapid.SliceOfN(group, 0, 3).Draw(rt, "in")
		got := p.RightsOf(had, in, "maria@example.com")
		for _, app := range []AppName{"", "blog", "shop"} {
			decided, given := false, RoleNone
			for _, g := range p.Groups {
				if g.App == app {
					decided = true
					if strings.Contains(strings.Join(in, ""), g.Group) {
						given = max(given, g.Role)
					}
				}
			}
			want := had.Role
			if app != "" {
				want = had.Apps[app]
			}
			if decided {
				want = given
			}
			want = max(want, p.Default)
			if app != "" {
				want = max(want, got.Role)
			}
			if got.In(app) != want {
				rt.Fatalf("%+v for %v, who had %s: %s, want %s in %q", p.Groups, in, had, got, want, app)
			}
		}
		if again := p.RightsOf(got, in, "maria@example.com"); !reflect.DeepEqual(again, got) {
			rt.Fatalf("the next login makes %s of %s", again, got)
		}
	})
}

func TestParseGroupRole(t *testing.T) {
	for text, want := range map[string]GroupRole{
		"ops=operator":             {"ops", RoleOperator, ""},
		"blog-team=developer@blog": {"blog-team", RoleDeveloper, "blog"},
		"cn=ops=owner":             {"cn=ops", RoleOwner, ""},
		"Site Admins=viewer":       {"Site Admins", RoleViewer, ""},
	} {
		if got, err := ParseGroupRole(text); err != nil || got != want || got.String() != text {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
	for _, bad := range []string{"", "ops", "=owner", "ops=", "ops=boss", "ops=none", "ops=owner@", "ops=owner@No App",
		"a\nb=owner", strings.Repeat("a", 600) + "=owner"} {
		if got, err := ParseGroupRole(bad); KindOf(err) != KindInvalid {
			t.Errorf("%.40q: %+v, %v", bad, got, err)
		}
	}
}

func FuzzParseGroupRole(f *testing.F) {
	f.Add("ops=operator")
	f.Add("blog-team=developer@blog")
	f.Fuzz(func(t *testing.T, text string) {
		g, err := ParseGroupRole(text)
		if err != nil {
			return
		}
		if again, err := ParseGroupRole(g.String()); err != nil || again != g {
			t.Errorf("%q is %+v, and then %+v, %v", text, g, again, err)
		}
	})
}

func TestProvidersAreChecked(t *testing.T) {
	good := func() *Provider {
		return &Provider{Issuer: "https://id.example.com/realms/main", Name: "Example", ClientID: "paas",
			GroupsClaim: "groups", Session: time.Hour}
	}
	for _, issuer := range []string{"https://id.example.com", "https://id.example.com:8443/a/", "http://127.0.0.1:1",
		"http://localhost:8080/realms/main", "http://[::1]:80"} {
		p := good()
		p.Issuer = issuer
		if p.Validate() != nil {
			t.Errorf("%s: %v", issuer, p.Validate())
		}
	}
	for _, issuer := range []string{"", "id.example.com", "http://id.example.com", "https://", "https://a b",
		"https://u:p@id.example.com", "https://id.example.com?x=1", "https://id.example.com#x", "ftp://id.example.com",
		"file:///etc", "https://" + strings.Repeat("a", 600)} {
		if err := ValidateIssuer(issuer); KindOf(err) != KindInvalid {
			t.Errorf("%.40q: %v", issuer, err)
		}
	}
	for name, change := range map[string]func(*Provider){
		"no client":               func(p *Provider) { p.ClientID = "" },
		"a client of two words":   func(p *Provider) { p.ClientID = "a b" },
		"no name":                 func(p *Provider) { p.Name = "" },
		"a session for ever":      func(p *Provider) { p.Session = 1000 * time.Hour },
		"no session":              func(p *Provider) { p.Session = 0 },
		"an unknown role":         func(p *Provider) { p.Default = rolesEnd },
		"a group without a role":  func(p *Provider) { p.Groups = []GroupRole{{Group: "a"}} },
		"domains of nobody":       func(p *Provider) { p.Domains = []string{"example.com"} },
		"a domain with an @":      func(p *Provider) { p.Default, p.Domains = RoleViewer, []string{"@example.com"} },
		"no authority":            func(p *Provider) { p.CA = "no PEM" },
		"everybody with a Google": func(p *Provider) { p.Issuer, p.Default = GoogleIssuer, RoleViewer },
	} {
		p := good()
		change(p)
		if err := p.Validate(); KindOf(err) != KindInvalid {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestUnverifiedAddressesOfGitHubAreNeverTrusted(t *testing.T) {
	for issuer, valid := range map[string]bool{GitHubURL: false, "https://github.example.com": true} {
		p := Provider{Issuer: issuer, GitHub: true, GroupsClaim: "groups", TrustEmail: true}
		if err := p.validateProtocol(); (err == nil) != valid {
			t.Errorf("%s: %v", issuer, err)
		}
	}
}
