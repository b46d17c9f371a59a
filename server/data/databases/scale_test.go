package databases

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/datatest"
	"paas/services"
	"paas/store/command"
)

func scaling(in api.ScaleService) func(*world) error {
	return func(w *world) error { return datatest.ErrorOf(w.manager.ScaleService(w.Context(), "db", in)) }
}

func (w *world) scale(in api.ScaleService) {
	w.T.Helper()
	w.Must(scaling(in)(w))
	w.AwaitDeployment("db")
}

func TestAPlanChangeKeepsTheDataAndTheConnectionLimit(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addDatabase()
		w.Write(w.dataOf("db"), "rows")
		w.scale(api.ScaleService{Connections: new(25)})
		w.scale(api.ScaleService{Plan: "small"})
		plan := planOf(w.Store.State(), "db")
		if plan.Name != "small" {
			w.T.Errorf("the plan is %s", plan.Name)
		}
		if plan.Connections != 25 {
			w.T.Errorf("the connection limit is %d", plan.Connections)
		}
		w.wantData("db", "rows")
	})
}

func TestOnlyAChangeThatNeedsItRestartsADatabase(t *testing.T) {
	for name, c := range map[string]struct {
		in       api.ScaleService
		restarts bool
	}{
		"same plan":          {api.ScaleService{Plan: "tiny"}, false},
		"other plan":         {api.ScaleService{Plan: "small"}, true},
		"reloaded setting":   {api.ScaleService{Settings: map[string]string{"statement_timeout": "5s"}}, false},
		"a connection limit": {api.ScaleService{Connections: new(25)}, true},
	} {
		inWorld(t, name, func(w *world) {
			w.addDatabase()
			w.scale(c.in)
			if got := w.App("db").Current > 1; got != c.restarts {
				w.T.Errorf("it has restarted: %t", got)
			}
		})
	}
}

func TestASettingThatWasNotAppliedIsAppliedByTheNextLeader(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addDatabase()
		w.servers.setFaults(faults{failing: services.ApplySettings})
		err := scaling(api.ScaleService{Settings: map[string]string{"statement_timeout": "5s"}})(w)
		w.WantError(err, cluster.KindConflict, "the settings are saved")
		w.changeLeader()
		w.clearFaults()
		datatest.Pass(3 * time.Second)
		w.WantText(w.servers.get("db").settings, "5s")
	})
}

func TestADatabaseIsNotRolledBackToAnImageWithoutItsExtension(t *testing.T) {
	withWorld(t, func(w *world) {
		w.addDatabase()
		w.scale(api.ScaleService{Plan: "small"})
		toFirst := command.Rollback{By: control.Platform(), App: "db", To: 1}
		w.Must(w.manager.CheckRollback(w.Store.State(), toFirst))
		w.upgrade(api.UpgradeService{Action: api.UpgradeExtend, Extensions: []string{"pgvector"}})
		w.WantError(w.manager.CheckRollback(w.Store.State(), toFirst), cluster.KindConflict, "its image lacks pgvector")
	})
}

func TestARefusedPlanChangeChangesNothing(t *testing.T) {
	testRefusals(t, (*world).addDatabase, map[string]refusal{
		"empty request":   {nil, scaling(api.ScaleService{}), cluster.KindInvalid, "no plan"},
		"unknown plan":    {nil, scaling(api.ScaleService{Plan: "vast"}), cluster.KindInvalid, "unknown plan"},
		"plan too large":  {nil, scaling(api.ScaleService{Plan: "huge"}), cluster.KindUnplaceable, "nothing was changed"},
		"unknown setting": {nil, scaling(api.ScaleService{Settings: map[string]string{"colour": "red"}}), cluster.KindInvalid, "colour"},
	})
}
