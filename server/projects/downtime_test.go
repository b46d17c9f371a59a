//go:build slow

package projects_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/server/servertest"
)

func TestAPlanWarnsOfRestartsThatCompeteForRoom(t *testing.T) {
	const capacity = 8 // replicas on the host
	for _, c := range []struct {
		name         string
		free         int
		services     string
		down, atRisk []string
	}{
		{"one restart", 1, `a: {image: "a:2"}, b: {image: "b:1"}`, nil, nil},
		{"two restarts with room for both", 2, `a: {image: "a:2"}, b: {image: "b:2"}`, nil, nil},
		{"two restarts with room for one", 1, `a: {image: "a:2"}, b: {image: "b:2"}`, nil, []string{"a", "b"}},
		{"two restarts without room", 0, `a: {image: "a:2"}, b: {image: "b:2"}`, []string{"a", "b"}, nil},
		{"a restart and a new service", 1, `a: {image: "a:2"}, b: {image: "b:1"}, c: {image: "c:1"}`, nil, []string{"a"}},
		{"a restart and a scale-up", 1, `a: {image: "a:2"}, b: {image: "b:1", scale: 2}`, nil, []string{"a"}},
		{"the other one stops first", 1, `a: {image: "a:2"}, b: {image: "b:2", deploy: {update_config: {order: stop-first}}}`, []string{"b"}, nil},
		{"the other one stops first and grows", 1, `a: {image: "a:2"},
  b: {image: "b:2", mem_reservation: 256m, deploy: {update_config: {order: stop-first}}}`, []string{"b"}, []string{"a"}},
		{"the other one waits", 1, `a: {image: "a:2"}, b: {image: "b:2", depends_on: [a]}`, nil, nil},
		{"the other one waits, and a new one does not", 1, `a: {image: "a:2"}, b: {image: "b:2", depends_on: [a]}, c: {image: "c:1"}`,
			nil, []string{"a", "b"}},
	} {
		servertest.RunInBubble(t, c.name, func(t *testing.T) {
			h := servertest.NewHost(t)
			file := func(services string) string {
				return fmt.Sprintf(`services: {%s, rest: {image: "rest:1", scale: %d}}`, services, capacity-2-c.free)
			}
			h.Apply(file(`a: {image: "a:1"}, b: {image: "b:1"}`))
			plan, text := h.Plan(h.Translate(file(c.services)))
			var down, atRisk []string
			for _, s := range plan.Services {
				if s.Downtime {
					down = append(down, s.Service)
				}
				if servertest.MayBeDown(plan, s.Service) {
					atRisk = append(atRisk, s.Service)
				}
			}
			if !slices.Equal(down, c.down) || !slices.Equal(atRisk, c.atRisk) {
				t.Errorf("%v are down and %v may be, want %v and %v:\n%s", down, atRisk, c.down, c.atRisk, text)
			}
		})
	}
}

func TestAPlanDoesNotCountOnTheRoomOfAReplicaThatStopsSlowly(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const file = `services: {a: {image: "a:%[1]d", stop_grace_period: 3m}, b: {image: "b:%[1]d", depends_on: [a]},
  rest: {image: "rest:1", scale: 5}}`
		h.Apply(fmt.Sprintf(file, 1))
		if plan, text := h.Plan(h.Translate(fmt.Sprintf(file, 2))); servertest.MayBeDown(plan, "a") || !servertest.MayBeDown(plan, "b") {
			t.Errorf("want a warning about b alone: %s", text)
		}
	})
}

func TestOrderedRestartsShareTheRoomForOneReplica(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const file = `services: {a: {image: "a:%[1]d", command: linger gate}, b: {image: "b:%[1]d", depends_on: [a]},
  rest: {image: "rest:1", scale: 5}}`
		h.Apply(fmt.Sprintf(file, 1))
		applied := make(chan error)
		go func() { applied <- h.ApplySteps(h.Translate(fmt.Sprintf(file, 2)), 1000) }()
		servertest.PassTime(20 * time.Second)
		st := h.Server.Store.State()
		old := slices.Collect(st.ReplicasOf("shop-b"))
		if st.ActiveDeployment("shop-b") == nil || len(old) != 1 || old[0].Desired != cluster.DesiredRun {
			t.Errorf("b does not wait for the old replica of a: %+v", old)
		}
		h.Agent.OpenGate("gate")
		if err := await.Receive(t, "the apply ends", applied); err != nil {
			t.Fatal(err)
		}
	})
}
