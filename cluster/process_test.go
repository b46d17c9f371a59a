package cluster

import "testing"

func TestAResizedSiteStaysStatic(t *testing.T) {
	site := Process{MemoryBytes: 64 << 20, ReservedBytes: 16 << 20}
	r := Release{Processes: map[ProcessType]Process{ProcessWeb: site.With(ManualSettings{MemoryBytes: 8 << 20})}}
	if web := r.Processes[ProcessWeb]; !r.Static() || web.ReservedBytes != web.MemoryBytes {
		t.Errorf("got %+v", web)
	}
}
