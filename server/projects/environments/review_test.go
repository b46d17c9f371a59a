package environments

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/deploy/tempcopy"
	"paas/store/command"
)

func share(t *testing.T, m *Manager, name cluster.ProjectName, values map[string]cluster.Redacted) {
	t.Helper()
	sealed, err := m.Seal(name.Key(), values)
	if err != nil {
		t.Fatal(err)
	}
	controltest.Propose(t, m.Plane, command.ChangeProjectConfig{By: control.Platform(), Project: name, Set: sealed})
}

func TestAPatternRemovesOnlyTheVariablesThatItHasPassedOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, by := New(controltest.New(t), Config{}), control.Platform()
		review := cluster.Review{ID: "1", Head: cluster.ReviewHead{Commit: strings.Repeat("1", 40), Branch: "topic", Trusted: true}}
		wantVariables := func(want ...string) {
			t.Helper()
			name, err := m.OpenReview(control.AsPlatform(t.Context()), "shop", review)
			env, _ := m.Store.State().Project(name)
			want = append(want, "REVIEW_APP_BRANCH", "REVIEW_APP_PULL_REQUEST")
			if got := slices.Sorted(maps.Keys(env.Config)); err != nil || !slices.Equal(got, want) {
				t.Fatalf("got %v, %v, want %v", got, err, want)
			}
		}
		controltest.Propose(t, m.Plane, command.CreateProject{By: by, Name: "shop"}, command.SetSource{By: by, Project: "shop",
			Source: cluster.Source{ID: strings.Repeat("a", 32), URL: "https://git.example.com/team/shop.git", Forge: cluster.ForgeGitea}})
		share(t, m, "shop", map[string]cluster.Redacted{"LOG_LEVEL": "info", "MAIL": "on"})
		controltest.Propose(t, m.Plane,
			command.SetReviews{By: by, Project: "shop", Settings: &cluster.ReviewSettings{Inherit: []string{"LOG_*"}}},
			command.RecordReviews{By: by, Project: "shop", Heads: map[cluster.ReviewID]cluster.ReviewHead{"1": review.Head}})
		wantVariables("LOG_LEVEL")
		share(t, m, "shop-pr-1", map[string]cluster.Redacted{"LOG_OWN": "1"})
		controltest.Propose(t, m.Plane, command.ChangeProjectConfig{By: by, Project: "shop", Unset: []string{"LOG_LEVEL"}})
		wantVariables("LOG_OWN")
		share(t, m, "shop-pr-1", map[string]cluster.Redacted{"LOG_LEVEL": "debug"})
		controltest.Propose(t, m.Plane, command.SetReviews{By: by, Project: "shop", Settings: &cluster.ReviewSettings{Inherit: []string{"*"}}})
		wantVariables("LOG_LEVEL", "LOG_OWN", "MAIL")
	})
}

func TestNoPatternPassesOnAValueWithAGeneratedSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := New(controltest.New(t), Config{})
		p := cluster.Project{Name: "shop", Reviews: &cluster.Reviews{ReviewSettings: cluster.ReviewSettings{Inherit: []string{"*", "NAMED"}}}}
		sealed, err := m.Seal(p.Name.Key(), map[string]cluster.Redacted{"KEY": "random"})
		if err != nil {
			t.Fatal(err)
		}
		p.Secrets = map[string]cluster.ProjectSecret{"KEY": {Value: sealed["KEY"], SealedFor: p.Name.Key()}}
		for variable, want := range map[string]bool{"KEY=other": false, "LOGIN=admin:random": false, "NAMED=random": true, "PLAIN=1": true} {
			key, value, _ := strings.Cut(variable, "=")
			if got, err := m.passesOn(m.Store.State(), p, key, cluster.Redacted(value)); err != nil || got != want {
				t.Errorf("%s: got %t, %v", variable, got, err)
			}
		}
	})
}

// failingBackups fails each check with err.
type failingBackups struct{ err error }

func (b failingBackups) CheckBackup(context.Context, cluster.AppName, cluster.VolumeName) error {
	return b.err
}

func TestOnlyAReviewEnvironmentSkipsAnUnreadableBackup(t *testing.T) {
	for _, c := range []struct {
		data tempcopy.Data
		err  error
		want bool
	}{
		{tempcopy.BackupOrEmpty, cluster.Conflict("data_backup", "damaged"), true},
		{tempcopy.BackupOrEmpty, errors.New("damaged"), true},
		{tempcopy.BackupOrEmpty, nil, false},
		{tempcopy.BackupOrEmpty, cluster.Errorf(cluster.KindUnavailable, "data_backup", "try again"), false},
		{tempcopy.Backup, errors.New("damaged"), false},
	} {
		warned := false
		r := control.NewReport(func(p api.Progress) {
			warned = p.Kind == api.ProgressWarning && strings.Contains(p.Text, "starts empty")
		})
		m := New(nil, Config{Backups: failingBackups{c.err}})
		if got := m.skipUnreadable(t.Context(), r, dataCopy{Copy: tempcopy.Copy{Of: "db", Data: c.data}}); got != c.want || warned != c.want {
			t.Errorf("%+v: skipped is %t, and warned %t", c, got, warned)
		}
	}
}
