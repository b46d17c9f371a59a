package recovery

import (
	"testing"
	"testing/synctest"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/data/backupfile"
	"paas/store/command"
)

func TestOnlyChangesThatARestoreNeedsMakeABackupDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		before := fingerprint(p.Store.State())
		controltest.Propose(t, p, command.NoteBackup{By: control.Platform()})
		if fingerprint(p.Store.State()) != before {
			t.Error("a backup makes the next one due")
		}
		controltest.CreateApp(t, p, "blog")
		if fingerprint(p.Store.State()) == before {
			t.Error("a new app makes no backup due")
		}
	})
}

// Buckets have parts under these keys.
func TestThePartKeysKeepTheirForm(t *testing.T) {
	d := new(cluster.State).Draft(1)
	app := cluster.App{Name: "blog"}
	d.PutApp(app)
	d.PutRepository(cluster.Repository{App: "blog", Refs: []cluster.Ref{{Name: "refs/heads/main", Hash: "aa"}, {Name: "refs/tags/v1", Hash: "bb"}}})
	for want, h := range map[string]backupfile.PartHead{
		"sha256:11":                                 {Kind: backupfile.PartImage, Content: cluster.Content{Digest: "sha256:11"}},
		"git " + string(app.Key()) + "  aa bb":      {Kind: backupfile.PartGit, App: "blog"},
		"git " + string(app.Key()) + " cc,dd aa bb": {Kind: backupfile.PartGit, App: "blog", Shallow: []string{"cc", "dd"}},
	} {
		if got := partKey(d.State(), h); got != want {
			t.Errorf("the key is %q, want %q", got, want)
		}
	}
}
