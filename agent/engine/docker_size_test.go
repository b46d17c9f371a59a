package engine

import (
	"slices"
	"testing"

	"paas/api/mesh"
	"paas/cluster"
)

func TestADatabaseGetsMoreCPUAndLosesMemoryLast(t *testing.T) {
	fixed := cluster.Process{MemoryBytes: 512 << 20, CPUMilli: cluster.DefaultCPUMilli}
	database := hostConfig(Spec{Assignment: mesh.Assignment{Process: fixed, Database: true}}, gifts{})
	app := hostConfig(Spec{Assignment: mesh.Assignment{Process: fixed}}, gifts{})
	small := hostConfig(Spec{Assignment: mesh.Assignment{Process: fixed.With(cluster.ManualSettings{ReservedBytes: 32 << 20})}}, gifts{})
	if scores := []int{database.OomScoreAdj, app.OomScoreAdj, small.OomScoreAdj}; !slices.IsSorted(scores) || len(slices.Compact(scores)) != 3 {
		t.Errorf("the OOM scores are %v", scores)
	}
	if database.CPUShares/app.CPUShares != databaseWeight {
		t.Errorf("the CPU shares are %d and %d", database.CPUShares, app.CPUShares)
	}
}

func TestACPULimitStaysWithinTheHost(t *testing.T) {
	for milli, want := range map[int64]int64{0: 1750e6, 500: 500e6, 8000: 1750e6} {
		s := Spec{Assignment: mesh.Assignment{Process: cluster.Process{CPULimitMilli: milli}}}
		if got := hostConfig(s, gifts{cpus: 2}).NanoCPUs; got != want {
			t.Errorf("%dm: got %d", milli, got)
		}
	}
}

func TestAReservationNeverLowersTheWeightOfADatabase(t *testing.T) {
	for milli, want := range map[int64]int64{50: 409, 250: 409, 1000: 1024} {
		p := cluster.Process{CPUMilli: milli, CPUReserved: true}
		if got := cpuShares(Spec{Assignment: mesh.Assignment{Process: p, Database: true}}); got != want {
			t.Errorf("%dm: got %d, want %d", milli, got, want)
		}
	}
}
