package command

import (
	"testing"

	"paas/cluster"
)

func TestDatabaseSettingsReachTheArchive(t *testing.T) {
	r := withService(t)
	configure := func(app cluster.AppName, value string) ConfigureService {
		return ConfigureService{By: by(3), App: app, Settings: map[string]string{"work_mem": value}}
	}
	r.refuse(configure("db", "1'\nfsync"), cluster.KindInvalid, "service")
	r.refuse(configure("blog", "8MB"), cluster.KindConflict, "service")
	r.must(configure("db", "8MB"))
	before := r.state
	r.must(configure("db", "8MB"))
	if r.state != before {
		t.Error("the same value changed the state")
	}
	if got := r.state.Archive(archiveID).Service.Settings; got["work_mem"] != "8MB" {
		t.Errorf("the archive has %v", got)
	}
	r.must(CreateService{By: by(4), Name: "next", Service: postgres, Path: "/data"}, BeginUpgrade{By: by(4), App: "db", New: "next"})
	r.refuse(configure("db", "16MB"), cluster.KindConflict, "service")
}
