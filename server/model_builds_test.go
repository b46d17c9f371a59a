package server

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
)

// labelBuildNode leaves the first server without a label, so that one can always build.
func (m *model) labelBuildNode(server, mode int) error {
	m.frozen = true
	labels := map[string]string{cluster.LabelBuilds: pick([]string{cluster.BuildsOn, cluster.BuildsOff, cluster.BuildsOnly}, mode)}
	return errorOf(m.client().UpdateNode(m.ctx(), string(pick(m.servers[1:], server).server.Self), api.UpdateNode{SetLabels: labels}))
}

// deployAcrossLeaders requires that a leader change during a build neither repeats the build nor its release.
func (m *model) deployAcrossLeaders(app cluster.AppName, _ int) error {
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
	st, now := m.leader().server.Store.State(), m.servers.slowBuilds()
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
