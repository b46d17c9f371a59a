package simulation

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/readiness/whatif"
	"paas/store/command"
)

// quietTime without a command ends the reaction to a change. It exceeds a lease, and the wait for a silent router.
const quietTime = 15 * time.Second

// checkWhatIf fills the cluster to a random degree, predicts a loss, causes it, and compares the running containers.
func (s *simulation) checkWhatIf() {
	s.propose(command.Scale{By: control.Platform(), App: "large", Quantities: map[cluster.ProcessType]int{"web": 4 + s.random.IntN(13)}})
	s.awaitQuiet()
	var q api.WhatIfQuery
	lost := map[*host]bool{}
	for range pick(s, []int{1, 1, 2}) { // two losses can take the quorum
		h := pick(s, s.hosts)
		lost[h] = true
		if s.random.IntN(2) == 0 {
			q.Lose = append(q.Lose, "node="+h.node.Name)
			continue
		}
		q.Lose = append(q.Lose, "zone="+h.node.Zone)
		for _, other := range s.hosts {
			lost[other] = lost[other] || other.node.Zone == h.node.Zone
		}
	}
	forecast := s.predict(q)
	s.tracef("what-if %v: %+v", q.Lose, forecast)
	want := s.predictedSlots(forecast)
	for _, h := range s.hosts {
		if lost[h] {
			go losePower(h)
		}
	}
	s.await("the lost nodes are down", recoveryTime, func() bool {
		return !forecast.Roles.Quorum || !slices.ContainsFunc(s.hosts, func(h *host) bool { return lost[h] && !s.newest.NodeLost(h.node.ID) })
	})
	s.awaitQuiet()
	got := s.runningSlots()
	if !maps.EqualFunc(got, want, slices.Equal) || forecast.Roles.Quorum != (len(s.leaders()) == 1) {
		s.failf("what-if: without %v, %d servers lead and these slots run: %v; predicted: %v, %+v",
			q.Lose, len(s.leaders()), got, want, forecast.Roles)
	}
	s.count[fmt.Sprint("what-if quorum ", forecast.Roles.Quorum)]++
}

func (s *simulation) predict(q api.WhatIfQuery) api.LossForecast {
	scenario, err := whatif.Parse(q)
	s.must(err)
	p, err := whatif.Predict(whatif.Input{State: s.newest, Now: time.Now().UTC()}, scenario)
	s.must(err)
	return p.Report(whatif.View{State: s.newest, Rights: cluster.Rights{Role: cluster.RoleOwner}}).Losses[0]
}

func (s *simulation) awaitQuiet() {
	index, since := s.newest.Index(), s.elapsed()
	s.await("no more commands are committed", recoveryTime, func() bool {
		if s.newest.Index() != index {
			index, since = s.newest.Index(), s.elapsed()
		}
		return s.elapsed()-since >= quietTime
	})
}

// runningSlots returns the slots of each app that have a running container, sorted.
func (s *simulation) runningSlots() map[cluster.AppName][]int {
	all := map[cluster.AppName][]int{}
	for _, h := range s.hosts {
		for _, c := range h.containers {
			if c.running && !h.stopped {
				all[c.App] = append(all[c.App], c.Slot)
			}
		}
	}
	for _, a := range apps {
		all[a.name] = slices.Compact(slices.Sorted(slices.Values(all[a.name])))
	}
	return all
}

func (s *simulation) predictedSlots(forecast api.LossForecast) map[cluster.AppName][]int {
	want := s.runningSlots()
	for _, x := range forecast.Apps {
		s.count["what-if "+string(x.Effect)]++
		for _, p := range x.Processes {
			want[x.Name] = nil
			for slot := 1; slot <= p.Wanted; slot++ {
				if !slices.Contains(p.Missing, slot) {
					want[x.Name] = append(want[x.Name], slot)
				}
			}
		}
	}
	return want
}
