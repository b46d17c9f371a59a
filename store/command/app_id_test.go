package command

import (
	"testing"

	"paas/cluster"
)

// recreate destroys blog, and creates it again at the given time.
func (r *replica) recreate(at int) {
	r.must(DestroyApp{By: by(at), Name: "blog"}, ApplyPlan{By: by(at), Plan: cluster.Plan{RemoveApps: []cluster.AppName{"blog"}}},
		CreateApp{By: by(at), Name: "blog"})
}

func TestAnAppIDSurvivesARenameAndIsNeverReused(t *testing.T) {
	r := withApp(t)
	first := r.app("blog").ID
	r.must(RenameApp{By: by(2), Name: "blog", To: "news"})
	if got := r.app("news").ID; got != first || cluster.AppKey(got).Validate() != nil {
		t.Fatalf("the ID %q became %q", first, got)
	}
	r.must(CreateApp{By: by(1), Name: "blog"})
	second, restored := r.app("blog").ID, *r
	r.recreate(1)        // the clock has not advanced
	restored.recreate(2) // the log index repeats
	if ids := map[cluster.AppID]bool{first: true, second: true, r.app("blog").ID: true, restored.app("blog").ID: true}; len(ids) != 4 {
		t.Errorf("4 apps have the IDs %v", ids)
	}
}

func TestTheMigrationToAppIDsKeepsWhatAppsOwn(t *testing.T) {
	r := newReplica(t)
	r.must(bootstrapCommand())
	r.forceLevel(cluster.LevelAppIDs - 1)
	r.must(CreateApp{By: by(1), Name: "blog"}, CreateVolume{By: by(1), App: "blog", Name: "old"},
		KeepArchive{By: by(1), ID: "0000000000000001", App: "blog", Volume: "old"})
	r.recreate(2)
	token := cluster.Token{ID: "0123456789ab", Name: "ci", Hash: make([]byte, 32), Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"blog"}}
	r.must(CreateVolume{By: by(3), App: "blog", Name: "own"}, KeepArchive{By: by(3), ID: "0000000000000002", App: "blog", Volume: "own"},
		CreateToken{By: by(3), Token: token}, RaiseFeatureLevel{By: by(4), Level: cluster.LevelAppIDs})
	if app := r.app("blog"); app.ID != "blog" || app.Key() != "blog" {
		t.Fatalf("the app has the ID %q and the key %q", app.ID, app.Key())
	}
	migrated, _ := r.state.Token(token.ID)
	wantOwned := func(name cluster.VolumeName, role cluster.Role) {
		t.Helper()
		for v := range r.state.Volumes() {
			if r.state.IsLeftover(v) != (v.Name != name) {
				t.Errorf("volume %s has the owner %q", v.Name, v.Owner)
			}
		}
		for x := range r.state.Archives() {
			if r.state.IsLeftoverArchive(x) != (x.Volume != name) {
				t.Errorf("the backups of %s have the owner %q", x.Volume, x.Owner)
			}
		}
		if got := r.state.RightsOf(migrated).In("blog"); got != role {
			t.Errorf("the token has the role %s, want %s", got, role)
		}
	}
	wantOwned("own", cluster.RoleDeveloper)
	r.recreate(0) // by a wrong clock, the app is older than the data
	wantOwned("", cluster.RoleNone)
}
