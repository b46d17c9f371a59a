package recovery

import (
	"testing"
	"testing/synctest"

	"paas/server/control"
	"paas/server/control/controltest"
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
