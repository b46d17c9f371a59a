package command

import (
	"reflect"
	"testing"

	"paas/cluster"
)

func TestOlderServersGetNoCauses(t *testing.T) {
	symptom := cluster.Observation{Symptom: cluster.PortSymptom(80, "3000")}
	for _, c := range [][2]Command{
		{Audit{Args: cluster.EventArgs{Result: cluster.RunFailed}}, Audit{}},
		{FinishBuild{Cause: cluster.CauseNoStartCommand}, FinishBuild{}},
		{Observe{Observations: []AllocationObservation{{Observation: symptom}}}, Observe{Observations: []AllocationObservation{{}}}},
	} {
		if got := Downgrade(new(cluster.Snapshot).State(), c[0]); !reflect.DeepEqual(got, c[1]) || reflect.DeepEqual(got, c[0]) {
			t.Errorf("%+v became %+v", c[0], got)
		}
	}
}
