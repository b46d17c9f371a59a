package command

import (
	"fmt"
	"strings"
	"testing"

	"paas/cluster"
)

// wantPaths compares the routes that have a path with lines of the form "HOST/PATH APP".
func (r *replica) wantPaths(want ...string) {
	r.tb.Helper()
	var got []string
	for _, rt := range r.state.Routes().Routes {
		if rt.Path != "" {
			got = append(got, fmt.Sprintf("%s%s %s", strings.TrimSuffix(string(rt.Host), ".example.com"), rt.Path, rt.App))
		}
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		r.tb.Fatalf("the paths are %q, want %q", got, want)
	}
}

func TestBadPathsAreRefused(t *testing.T) {
	r := withApp(t)
	r.must(CreateApp{By: by(2), Name: "shop"})
	for i := range cluster.MaxPathsPerHost {
		r.must(AddDomain{By: by(3), App: "shop", Host: "full.test", Path: fmt.Sprint("/", i)})
	}
	for _, c := range []AddDomain{{Path: "/a/../b"}, {Path: "/.well-known/acme-challenge/x"}, {Strip: true},
		{RedirectURL: "https://b.test"}, {Path: "/a", Strip: true, RedirectURL: "https://b.test"}} {
		c.By, c.App, c.Host = by(4), "blog", "a.test"
		r.refuse(c, cluster.KindInvalid, "domain_path")
	}
	for _, to := range []string{"/b", "ftp://b.test", "https://b.test/?q", "https://b.test/\r\nA: b", "https://A.test/a/b"} {
		r.refuse(AddDomain{By: by(4), App: "blog", Host: "a.test", Path: "/a", RedirectURL: to}, cluster.KindInvalid, "redirect")
	}
	for _, host := range []cluster.Hostname{"full.test", "apps.example.com", "nobody.apps.example.com", "*.apps.example.com"} {
		r.refuse(AddDomain{By: by(4), App: "blog", Host: host, Path: "/a"}, cluster.KindConflict, "domain_path")
	}
	r.refuse(AddDomain{By: by(4), App: "blog", Host: "full.test", Path: "/1"}, cluster.KindConflict, "domain_taken")
	r.refuse(RemoveDomain{By: by(4), App: "blog", Host: "full.test", Path: "/1"}, cluster.KindNotFound, "domain")
	r.refuse(ChangeSettings{By: by(4), Values: map[string]cluster.SettingValue{"public-url": {Text: "https://full.test"}}},
		cluster.KindConflict, "domain_taken")
	if c := (AddDomain{Path: "/a"}); levelNeeded(c) != cluster.LevelRouting || routerLevelOf(c) != cluster.LevelRouting {
		t.Error("a path does not wait for all servers and routers")
	}
}

func TestPathsFollowADefaultDomain(t *testing.T) {
	r := withApp(t)
	r.must(CreateApp{By: by(2), Name: "shop"}, AddDomain{By: by(3), App: "shop", Host: "a.test"},
		AddDomain{By: by(3), App: "blog", Host: "a.test", Path: "/blog"},
		AddDomain{By: by(3), App: "blog", Host: "shop.apps.example.com", Path: "/blog"},
		RenameApp{By: by(4), Name: "shop", To: "store"}, RenameApp{By: by(4), Name: "blog", To: "news"})
	r.wantPaths("a.test/blog news", "store.apps/blog news")
	r.must(ChangeSettings{By: by(5), Values: map[string]cluster.SettingValue{"domain": {Text: "new.example.com"}}})
	r.wantPaths("a.test/blog news", "store.apps/blog news", "store.new/blog news")
	r.must(DestroyApp{By: by(6), Name: "store"})
	r.wantPaths("a.test/blog news")
	r.must(DestroyApp{By: by(7), Name: "news"})
	r.wantPaths()
}
