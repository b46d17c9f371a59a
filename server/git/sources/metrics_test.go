package sources

import (
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/await"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/git/forge/forgetest"
	"paas/store/command"
)

func TestASourceIsFailingUntilItsRevokedTokenIsReplaced(t *testing.T) {
	for name, rejected := range map[string]string{"by Git": "/team/", "by the API alone": "/api/"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, owner := newManager(t)
			server := forgetest.New(t, cluster.ForgeGitHub)
			p := server.Project("team/shop")
			last := &cluster.SourceCommit{Commit: p.Commit("main", forgetest.Files{"a": "1"}), State: cluster.CommitDeployed}
			setup, err := m.SetSource(owner, "shop", settings(p.URL, forgetest.Token))
			check(t, err)
			controltest.Propose(t, m.Plane, command.RecordSource{By: control.Platform(), App: "shop", ID: setup.Source.ID, Last: last})
			awaitValue := func(value float64) {
				t.Helper()
				want := metric.SampleSet{Labels: []string{"app", "shop"}}
				want.Add(metric.SourceFailing, value)
				await.Within(t, "the metric changes", await.Timeout, func() string {
					if got := m.Part().Metrics(m.Store.State()); !reflect.DeepEqual(got, []metric.SampleSet{want}) {
						return fmt.Sprint(got)
					}
					return ""
				})
			}
			server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
				if !strings.HasPrefix(r.URL.Path, rejected) {
					return false
				}
				http.Error(w, `{"message": "Bad credentials"}`, http.StatusUnauthorized)
				return true
			})
			controltest.Run(t, control.Loop{Run: m.run})
			awaitValue(1)
			server.Intercept(nil)
			_, err = m.SetSource(owner, "shop", settings(p.URL, forgetest.Token))
			check(t, err)
			awaitValue(0)
		})
	}
}
