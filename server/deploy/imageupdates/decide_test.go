package imageupdates

import (
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

func TestNewerTagsKeepTheFormOfTheCurrentOne(t *testing.T) {
	tags := strings.Fields(`latest 1 2 1.4 1.5 1.4.1 1.4.2 1.4.9 1.4.10 1.4.11-rc1 1.5.0 2.0.0 v1.4.3 1.4.7-alpine 1.5.0-alpine
		1.4.12@x ../1.4.13 x:1.4.14`)
	for image, want := range map[string]string{
		"host:5000/a:1.4.2": "host:5000/a:1.4.10 host:5000/a:1.4.9 | host:5000/a:2.0.0",
		"a:1.4.2-alpine":    "a:1.4.7-alpine | a:1.5.0-alpine",
		"a:v1.4.2":          "a:v1.4.3 | ",
		"a:1.4":             " | a:1.5",
		"a:2.0.0":           " | ",
		"a":                 " | ",
	} {
		if patches, newest := newerTags(image, tags); strings.Join(patches, " ")+" | "+newest != want {
			t.Errorf("%s: got %v and %q, want %s", image, patches, newest, want)
		}
	}
}

func FuzzNewerTags(f *testing.F) {
	f.Add("1.4.3")
	f.Add("1.4.3@sha256:0")
	f.Fuzz(func(t *testing.T, tag string) {
		patches, _ := newerTags("host/a:1.4.2", []string{tag})
		for _, ref := range patches {
			name, _ := cluster.SplitImage(ref)
			if v, _ := cluster.ParseImageVersion(ref); name != "host/a" || !slices.Equal(v.Numbers[:2], []int{1, 4}) || v.Suffix != "" {
				t.Errorf("%q is no patch", ref)
			}
		}
	})
}

func TestAWindowIsUsedOnceAndOnlyWhileItIsOpen(t *testing.T) {
	opens := time.Date(2026, 7, 5, 1, 0, 0, 0, time.UTC) // a Sunday, 03:00 in Berlin
	for _, c := range []struct {
		policy       cluster.UpdatePolicy
		handled, now time.Duration
		want         bool
	}{
		{cluster.UpdatesPatch, -time.Hour, 0, true},
		{cluster.UpdatesDigest, -time.Hour, windowLength - time.Second, true},
		{cluster.UpdatesPatch, -time.Hour, -time.Second, false},
		{cluster.UpdatesPatch, -time.Hour, windowLength, false},
		{cluster.UpdatesPatch, time.Second, time.Minute, false},
		{cluster.UpdatesNotify, -time.Hour, 0, false},
	} {
		u := cluster.ImageUpdates{Handled: opens.Add(c.handled),
			Settings: cluster.UpdateSettings{Policy: c.policy, Schedule: "0 3 * * sun", Timezone: "Europe/Berlin"}}
		if inWindow(u, opens.Add(c.now)) != c.want {
			t.Errorf("wrong for %+v", c)
		}
	}
}

func TestTheAlertFiresOnlyIfAUserMustAct(t *testing.T) {
	patch, notify := cluster.UpdateSettings{Policy: cluster.UpdatesPatch}, cluster.UpdateSettings{Policy: cluster.UpdatesNotify}
	newer := &cluster.Base{Name: "a:1.0.1"}
	for _, c := range []struct {
		status api.ImageStatus
		want   bool
	}{
		{api.ImageStatus{UpdateSettings: notify, Available: newer}, true},
		{api.ImageStatus{UpdateSettings: notify, Newest: "a:2.0.0"}, false},
		{api.ImageStatus{UpdateSettings: patch, Available: newer}, false},
		{api.ImageStatus{UpdateSettings: patch, Available: newer, Held: "it is stopped"}, true},
		{api.ImageStatus{UpdateSettings: patch, Available: newer, Last: &cluster.ImageUpdate{Phase: cluster.UpdateSkipped}}, true},
		{api.ImageStatus{UpdateSettings: patch, Rejected: []string{"a:1.0.1"}}, true},
	} {
		if outdated(c.status) != c.want {
			t.Errorf("wrong for %+v", c.status)
		}
	}
}
