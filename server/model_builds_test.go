package server

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
)

// labelBuildNode never turns the builds of the first server off, so that one can always build.
func (m *model) labelBuildNode(_ cluster.AppName, n int) error {
	m.frozen = true
	h, mode := pick(m.servers, n/3), pick([]string{cluster.BuildsOn, cluster.BuildsOff, cluster.BuildsOnly}, n)
	if h == m.servers[0] {
		mode = cluster.BuildsOn
	}
	return errorOf(m.client().UpdateNode(m.ctx(), string(h.server.Self), api.UpdateNode{SetLabels: map[string]string{cluster.LabelBuilds: mode}}))
}

// deployAcrossLeaders requires that a leader change during a build neither repeats the build nor its release.
func (m *model) deployAcrossLeaders(app cluster.AppName, n int) error {
	if len(m.servers) == 1 || m.refusesDeployment(app) {
		return m.deploy(app, n)
	}
	old, started, stepped := m.leader(), m.servers.slowBuilds(), make(chan error)
	before := old.server.Store.State().LookupApp(app)
	time.AfterFunc(5*time.Second, func() { stepped <- old.stepDown() })
	files := map[string]string{"Procfile": fmt.Sprintln("web: ok", m.next()), "build": "slow"}
	err := cmp.Or(m.build(app, api.DeploySource{Archive: sourceArchive(m.t, files)}), <-stepped)
	if passTime(5 * steadyLead); cluster.HasCode(err, "build_interrupted") && m.refusesDeployment(app) {
		return cluster.Conflict("refused", "%s", err)
	} else if err != nil {
		return err
	}
	st, now := m.state(), m.servers.slowBuilds()
	builds := slices.Collect(st.Builds(app))
	last := builds[len(builds)-1]
	i := slices.IndexFunc(m.servers, func(h *host) bool { return h.server.Self == last.Builders[0].Node })
	if started[i]++; !slices.Equal(started, now) || last.Resumes != 1 || !last.Settled() || st.LookupApp(app).Current != before.Latest+1 {
		return fmt.Errorf("build %+v led from %s to %s; the servers have started %v builds, want %v", last, before.Latest,
			st.LookupApp(app).Current, now, started)
	}
	return nil
}

func (m *model) refusesDeployment(app cluster.AppName) bool {
	in := api.DeploySource{Archive: sourceArchive(m.t, procfile("web: ok\n")), DryRun: true}
	return errorOf(m.client().DeploySource(m.ctx(), app, in, nil)) != nil
}
