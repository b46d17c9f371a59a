package command

import (
	"slices"
	"strings"
	"testing"
)

// TestContextLeavesAServerThatLeft: one that is no member any more is replaced by who
// answered, or by another one if it was itself that passed that on; git remotes that still lead to it are known.
func TestContextLeavesAServerThatLeft(t *testing.T) {
	const old, next, third = "192.0.2.1:7443", "192.0.2.2:7443", "192.0.2.3:7443"
	for name, c := range map[string]struct {
		server  string
		known   []string
		servers []string
		from    string
		want    string
	}{
		"it left, and another one answered": {"https://" + old, []string{old, next}, []string{next, third}, next,
			"https://" + next},
		"it left, and answered": {"https://" + old, []string{old, next}, []string{next, third}, old,
			"https://" + next},
		"it is away for now": {"https://" + old, []string{old, next}, []string{old, next}, next,
			"https://" + old},
		"it never was one: a gateway's": {"https://" + old, []string{next, third}, []string{next, third}, next,
			"https://" + old},
		"it never was one: a host for its own": {"https://127.0.0.1:7443", []string{next, third}, []string{next}, next,
			"https://127.0.0.1:7443"},
		"a name": {"https://paas.example.com:7443", []string{old, next},
			[]string{next, third}, next, "https://paas.example.com:7443"},
	} {
		files := Settings{Dir: t.TempDir()}
		if err := files.Put(&Target{Name: "prod", Server: c.server, Token: "paas_x", CA: "PEM"}, MakeCurrent); err != nil {
			t.Fatal(err)
		}
		x, err := files.Lookup("")
		if err != nil {
			t.Fatal(err)
		}
		x.learned(c.known, "")
		x.learned(c.servers, c.from)
		got, err := files.Lookup("")
		if err != nil || got.Server != c.want || !slices.Equal(got.Others, c.servers) {
			t.Fatalf("%s: %+v, %v", name, got, err)
		}
		remote := c.server + "/git/blog.git"
		if app := got.RemoteApp(remote); app != "blog" {
			t.Errorf("%s: its remote is %q", name, app)
		}
		if away := got.leadsAway(remote); away != (c.want != c.server) {
			t.Errorf("%s: its remote leads away: %t", name, away)
		}
	}
}

// TestFormerServersAreBounded: a cluster whose hosts come and go for years leaves no
// endless list.
func TestFormerServersAreBounded(t *testing.T) {
	x := &Target{Server: "https://192.0.2.1:7443"}
	for i := range 40 {
		at := []string{"192.0.2.1:7443", "192.0.2.2:7443"}[(i+1)%2]
		x.Others = []string{strings.TrimPrefix(x.Server, "https://")}
		x.moved([]string{at}, at)
	}
	if len(x.former) != 2 {
		t.Errorf("%d former servers of two: %v", len(x.former), x.former)
	}
}

func TestACommandKnowsWhichServerHasResponded(t *testing.T) {
	const first, second = "192.0.2.1:7443", "192.0.2.2:7443"
	for _, c := range []struct{ server, from, want string }{
		{first, first, first},
		{first, second, second},
		{"paas.example.com:7443", second, "paas.example.com:7443"},
	} {
		target := &Target{Server: "https://" + c.server, Others: []string{first, second}}
		if got := target.Reachable(c.from, ""); got != "https://"+c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestAGitRemoteLeavesOnlyAnAddressThatMayBeLost(t *testing.T) {
	const floating, first, second = "10.0.0.100:7400", "10.0.0.1:7400", "10.0.0.2:7400"
	for _, c := range []struct{ configured, reported, want string }{
		{first, second, second},
		{floating, floating, floating},
		{floating, first, second}, // no router holds it
		{"paas.example.com:7400", first, "paas.example.com:7400"},
	} {
		target := &Target{Others: []string{floating, first, second}}
		target.Server = "https://" + c.configured
		if got := target.Reachable(second, "https://"+c.reported+"/git/shop.git"); got != "https://"+c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
