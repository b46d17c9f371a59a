//go:build slow

package model

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// observeWhatIf asks about the loss of a node, if there are several. The other facts show that this changes nothing.
func (m *model) observeWhatIf() error {
	if len(m.servers) == 1 || m.users == nil {
		return nil
	}
	st := m.state()
	lost := servertest.Pick(m.servers, int(st.Index())).Server.Node().ID
	w, err := m.client().WhatIf(m.ctx(), api.WhatIfQuery{Lose: []string{"node=" + string(lost)}})
	if err != nil {
		return err
	}
	l := w.Losses[0]
	if !l.Roles.Quorum || len(w.Capacity.Processes) > 0 {
		return fmt.Errorf("what-if does not see a settled cluster of 3 servers: %+v", w)
	}
	effects := map[cluster.AppName]api.LossEffect{}
	for _, x := range slices.Concat(l.Apps, l.Databases) {
		effects[x.Name] = x.Effect
	}
	errs := []error{m.checkWhatIfOf(servertest.Pick(m.people(), int(st.Index())))}
	for app := range st.Apps() {
		errs = append(errs, m.checkEffect(app, lost, effects))
	}
	return errors.Join(errs...)
}

// checkEffect compares a prediction with the replicas, mounts and links that the nodes have.
func (m *model) checkEffect(app *cluster.App, lost cluster.NodeID, effects map[cluster.AppName]api.LossEffect) error {
	st, effect := m.state(), effects[app.Name]
	hit, stops := false, false
	for _, r := range m.replicas(app.Name) {
		if a, err := st.Allocation(r.ID); err == nil && a.Node == lost && !a.Finished() {
			hit, stops = true, stops || len(r.Mounts) > 0
		}
		for _, l := range app.Links {
			stops = stops || l.Variable == "REDIS_URL" && effects[l.To] == api.LossStops
		}
	}
	exposed := hit || len(app.Jobs) > 0 || slices.ContainsFunc(app.Links, func(l cluster.Link) bool { return effects[l.To].Lasts() })
	if stops && !effect.Lasts() || (hit || app.Service != nil) && effect == "" || !exposed && effect.Lasts() {
		return fmt.Errorf("what-if predicts %q for %s; it has a replica on the node: %v, and needs its data: %v", effect, app.Name, hit, stops)
	}
	return nil
}

// checkWhatIfOf requires that only users who may list the nodes get a prediction.
func (m *model) checkWhatIfOf(u *modelUser) error {
	client := u.clientOf(m.leader())
	got, want := servertest.ErrorOf(client.WhatIf(m.ctx(), api.WhatIfQuery{})), servertest.ErrorOf(client.Nodes(m.ctx()))
	if (got == nil) != (want == nil) {
		return fmt.Errorf("what-if gives %s the error %v, and the list of nodes %v", u.title, got, want)
	}
	return nil
}

func TestANewVolumeFiresAnAlertThatOutlastsTheLeader(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		first := servertest.MakeHost(t, nil)
		first.RaftTimeout = servertest.SteadyLead
		m := &model{t: t, servers: servertest.GrowGroup(t, first, 3)}
		for _, h := range m.servers {
			h.Agent.Disk.With(func() { h.Agent.Disk.Dump = "empty" })
		}
		alerts := func() (ids []cluster.AlertID) {
			for a := range m.state().Alerts() {
				if a.Rule == cluster.AlertRedundancyLost && a.Labels["loss"] == "node" && a.Firing() {
					ids = append(ids, a.ID)
				}
			}
			return ids
		}
		m.leader().CreateApp("blog")
		m.leader().MustDeploy("blog", servertest.Procfile("web: ok\n"))
		servertest.PassTime(12 * time.Minute)
		if err := m.changeLeader("", 0); err != nil {
			t.Fatal(err)
		}
		if _, err := m.client().CreateService(m.ctx(), api.CreateService{Kind: "valkey", Name: "db", Plan: "tiny"}, nil); err != nil {
			t.Fatal(err)
		}
		servertest.PassTime(13 * time.Minute)
		before := alerts()
		if err := m.changeLeader("", 0); err != nil {
			t.Fatal(err)
		}
		servertest.PassTime(3 * time.Minute)
		if after := alerts(); len(before) != 1 || !slices.Equal(before, after) {
			t.Errorf("alerts before the leader change: %v; after it: %v", before, after)
		}
	})
}
