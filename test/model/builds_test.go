//go:build slow

package model

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// labelBuildNode never turns the builds of the first server off, so that one can always build.
func (m *model) labelBuildNode(_ cluster.AppName, n int) error {
	m.frozen = true
	h, mode := servertest.Pick(m.servers, n/3), servertest.Pick([]string{cluster.BuildsOn, cluster.BuildsOff, cluster.BuildsOnly}, n)
	if h == m.servers[0] {
		mode = cluster.BuildsOn
	}
	return servertest.ErrorOf(m.client().UpdateNode(m.ctx(), string(h.Server.Self), api.UpdateNode{SetLabels: map[string]string{cluster.LabelBuilds: mode}}))
}

// deployAcrossLeaders requires that a leader change during a build neither repeats the build nor its release.
func (m *model) deployAcrossLeaders(app cluster.AppName, n int) error {
	if len(m.servers) == 1 || m.refusesDeployment(app) {
		return m.deploy(app, n)
	}
	old, started, stepped := m.leader(), m.servers.SlowBuilds(), make(chan error)
	before := old.Server.Store.State().LookupApp(app)
	time.AfterFunc(5*time.Second, func() { stepped <- old.StepDown() })
	files := map[string]string{"Procfile": fmt.Sprintln("web: ok", m.next()), "build": "slow"}
	err := cmp.Or(m.build(app, api.DeploySource{Archive: servertest.SourceArchive(m.t, files)}), <-stepped)
	servertest.PassTime(5 * servertest.SteadyLead)
	if cluster.HasCode(err, "build_interrupted") && m.refusesDeployment(app) {
		return cluster.Conflict("refused", "%s", err)
	} else if err != nil {
		return err
	}
	st, now := m.state(), m.servers.SlowBuilds()
	builds := slices.Collect(st.Builds(app))
	last := builds[len(builds)-1]
	i := slices.IndexFunc(m.servers, func(h *servertest.Host) bool { return h.Server.Self == last.Builders[0].Node })
	started[i]++
	if !slices.Equal(started, now) || last.Resumes != 1 || !last.Settled() || st.LookupApp(app).Current != before.Latest+1 {
		return fmt.Errorf("build %+v led from %s to %s; the servers have started %v builds, want %v", last, before.Latest,
			st.LookupApp(app).Current, now, started)
	}
	return nil
}

func (m *model) refusesDeployment(app cluster.AppName) bool {
	in := api.DeploySource{Archive: servertest.SourceArchive(m.t, servertest.Procfile("web: ok\n")), DryRun: true}
	return servertest.ErrorOf(m.client().DeploySource(m.ctx(), app, in, nil)) != nil
}
