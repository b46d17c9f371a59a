package apps

import (
	"testing"

	"paas/cluster"
)

func TestASizeAboveItsLimitIsRefused(t *testing.T) {
	for m, refused := range map[cluster.ManualSettings]bool{
		{ReservedBytes: 1 << 30}: true, {ReservedBytes: 1 << 30, MemoryBytes: 2 << 30}: false,
		{RestartBytes: 1 << 30}: true, {RestartBytes: 100 << 20}: false,
		{CPUMilli: 1000, CPULimitMilli: 500}: true, {CPUMilli: 1000, CPULimitMilli: cluster.Off}: false, {CPULimitMilli: 50}: false,
	} {
		if err := checkSize(&cluster.State{}, &cluster.App{}, "web", m); (err != nil) != refused {
			t.Errorf("%v: got %v", m.DescribeSizes(), err)
		}
	}
}
