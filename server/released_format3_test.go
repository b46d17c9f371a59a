package server

import (
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/control"
)

func releasedApp(t *testing.T, st *cluster.State, name cluster.AppName) (*cluster.App, *cluster.Release) {
	t.Helper()
	app, err := st.App(name)
	if err != nil {
		t.Fatal(err)
	}
	r, err := st.Release(name, app.Current)
	if err != nil {
		t.Fatal(err)
	}
	return app, r
}

func openReleased(t *testing.T, host *trust, sealed cluster.Secret, purpose string) string {
	t.Helper()
	value, err := host.sealer.Open(sealed, purpose)
	if err != nil {
		t.Errorf("%s: %v", purpose, err)
	}
	return string(value)
}

// checkReleasedProject reads the parts of a Compose project that an export omits.
func checkReleasedProject(t *testing.T, format int, host *trust, st *cluster.State) {
	const variable = "SERVICE_PASSWORD_KEY"
	web, release := releasedApp(t, st, "wiki-web")
	db, rolledBack := releasedApp(t, st, "wiki-db")
	sealed, sealedFor, mounts := web.Project.Generated[variable], web.Key(), 1
	if format > 3 { // the project has the secrets, and writable directories and an image's VOLUME are volumes
		project, _ := st.Project("wiki")
		sealed, sealedFor, mounts = project.Secrets[variable].Value, project.Secrets[variable].SealedFor, 2
	}
	key := openReleased(t, host, sealed, control.ConfigPurpose(sealedFor, variable))
	used := openReleased(t, host, db.Config["KEY"], control.ConfigPurpose(db.Key(), "KEY"))
	file := openReleased(t, host, release.Files[0].Content, control.ConfigPurpose(web.Key(), "/etc/settings"))
	if len(key) != 32 || used != key || file != "key="+key {
		t.Errorf("the generated value is %q, but db has %q and the file %q", key, used, file)
	}
	own, guest := st.MountSetOf(db.Name).All, st.MountSetOf(web.Name).All
	if len(own) != mounts || len(guest) != mounts || own[0].Path != "/data" || own[0].Volume != guest[0].Volume || rolledBack.RollbackOf != 1 {
		t.Errorf("after the rollback to %s, db mounts %v and web %v", rolledBack.RollbackOf, own, guest)
	}
	if _, err := st.Volume("wiki-pruned", "kept"); err != nil || len(db.Ports) != 1 || len(rolledBack.Origin.Volumes) != 1 {
		t.Errorf("the pruned volume: %v; db has the ports %v and the origin %+v", err, db.Ports, rolledBack.Origin)
	}
}

// checkReleasedDelivery reads sources, registry logins, jobs, and the result of a rollback across a relink.
func checkReleasedDelivery(t *testing.T, format int, host *trust, st *cluster.State) {
	docs, _ := releasedApp(t, st, "docs")
	secrets := openReleased(t, host, docs.Source.Token, "source/"+docs.Source.ID+"/token")
	for _, l := range st.Snapshot().RegistryLogins {
		secrets += " " + openReleased(t, host, l.Password, "registry/"+string(l.Registry))
	}
	if secrets != "source-secret registry-secret app-secret" || docs.Reviews == nil {
		t.Errorf("the secrets are %q, and the review settings %+v", secrets, docs.Reviews)
	}
	live, release := releasedApp(t, st, "live")
	link, _ := live.LinkTo("kv2")
	url := openReleased(t, host, live.Config["REDIS_URL"], control.ConfigPurpose(live.Key(), "REDIS_URL"))
	wantHost, keepsJobs := "@kv.internal", format > 3
	if format > 3 {
		wantHost = "@kv2.internal"
	}
	if link.Variable != "REDIS_URL" || !strings.Contains(url, wantHost) {
		t.Errorf("the old rollback replays differently: link %+v, URL %s", link, url)
	}
	if _, kept := release.Processes["dropped"]; kept != keepsJobs || release.Processes["report"].Job == nil || len(live.Jobs["report"].Results) == 0 {
		t.Errorf("the processes are %+v, and the runs %+v", release.Processes, live.Jobs)
	}
}
