package recovery

import (
	"slices"
	"testing"
	"time"

	"paas/cluster"
)

func TestARestoreTestContinuesNoBackgroundWork(t *testing.T) {
	d := new(cluster.State).Draft(1)
	d.PutBackupSettings(&cluster.BackupSettings{})
	d.PutApp(cluster.App{Name: "blog", Current: 1, Source: &cluster.Source{}, Updates: &cluster.ImageUpdates{},
		DataRollback: &cluster.DataRollback{Phase: cluster.DataDraining, Resumes: []cluster.ProcessType{"worker"}}})
	d.PutRelease(cluster.Release{App: "blog", Version: 1, Processes: map[cluster.ProcessType]cluster.Process{
		"web": {}, "api": {Port: 80}, "worker": {}, "report": {Job: &cluster.Job{}}}})
	d.PutVolume(cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Resumes: "worker"})
	d.PutDeployment(cluster.Deployment{ID: "d-1", App: "blog", Release: 1, State: cluster.DeploymentReleasing})
	d.PutProject(cluster.Project{Name: "shop", Source: &cluster.ProjectSource{}})
	d.PutTask(cluster.Task{ID: "t-1"})
	d.PutDrain(cluster.Drain{Name: "logs"})
	d.PutAlertTarget(cluster.AlertTarget{Name: "pager"})

	st := asRestoreTest(d.State(), time.Now())
	app := st.LookupApp("blog")
	p, _ := st.Project("shop")
	for what, remains := range map[string]bool{
		"a worker or a job":      !slices.Equal(app.Stopped, []cluster.ProcessType{"report", "worker"}),
		"a source":               app.Source != nil || p.Source != nil,
		"an image update":        app.Updates != nil,
		"a process that resumes": app.DataRollback.Resumes != nil || st.VolumeByID("blog", "vol-1").Resuming(),
		"a release command":      st.ActiveDeployment("blog").CommandAt.IsZero(),
		"a task":                 slices.Collect(st.Tasks()) != nil,
		"a notification":         slices.Collect(st.Drains()) != nil || slices.Collect(st.AlertTargets()) != nil,
	} {
		if remains {
			t.Errorf("%s remains", what)
		}
	}
}
