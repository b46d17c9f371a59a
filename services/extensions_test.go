package services

import (
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

func TestExtensionsAreInstalledForEveryVersion(t *testing.T) {
	r, _ := Find("postgres")
	for _, version := range r.Versions {
		plain, _ := r.Service(version)
		s, err := r.WithExtensions(plain, []string{"PostGIS", "vector", "pgvector"})
		if err != nil || !slices.Equal(s.Extensions, []string{"pgvector", "postgis"}) {
			t.Fatalf("got %v, %v", s.Extensions, err)
		}
		text, err := r.Dockerfile(s)
		for _, want := range []string{"FROM " + r.ImageOf(version) + "\n", " postgresql-" + version + "-pgvector ",
			" postgresql-" + version + "-postgis-3 ", "/" + version + "/extension"} {
			if err != nil || !strings.Contains(text, want) {
				t.Errorf("%q is missing: %v\n%s", want, err, text)
			}
		}
		before, _ := r.Release(plain, plans[0])
		if old := (&cluster.Release{Processes: before}); !r.Outdated(s, old) || !slices.Equal(MissingExtensions(s, old), s.Extensions) {
			t.Error("a release without the extensions is taken as current")
		}
		after, _ := r.Release(s, plans[0])
		if now := (&cluster.Release{Processes: after}); r.Outdated(s, now) || len(MissingExtensions(s, now)) > 0 {
			t.Error("a release with the extensions is taken as outdated")
		}
	}
}

func TestUnknownExtensionsAreRefused(t *testing.T) {
	for _, c := range [][2]string{{"postgres", "timescale"}, {"postgres", ""}, {"postgres", "pgvector; id"}, {"mariadb", "pgvector"}} {
		r, _ := Find(c[0])
		if _, err := r.WithExtensions(cluster.Service{}, c[1:]); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%q: got %v", c, err)
		}
		if text, err := r.Dockerfile(cluster.Service{Extensions: c[1:]}); err == nil {
			t.Errorf("%q: got %s", c, text)
		}
	}
}
