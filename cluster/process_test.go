package cluster

import "testing"

func TestAResizedSiteStaysStatic(t *testing.T) {
	site := Process{MemoryBytes: 64 << 20, ReservedBytes: 16 << 20}
	r := Release{Processes: map[ProcessType]Process{ProcessWeb: site.With(ManualSettings{MemoryBytes: 8 << 20})}}
	if web := r.Processes[ProcessWeb]; !r.Static() || web.ReservedBytes != web.MemoryBytes {
		t.Errorf("got %+v", web)
	}
}

func TestAComposeServiceIsStaticOnlyIfItWasBuiltAsASite(t *testing.T) {
	for reserved, want := range map[int64]bool{0: false, 16 << 20: true} {
		r := &Release{Declaration: &Declaration{Processes: map[ProcessType]Process{ProcessWeb: {}}},
			Origin: &Origin{Processes: map[ProcessType]Process{ProcessWeb: {ReservedBytes: reserved}}}}
		r.Processes, _ = r.Declaration.Resolve(r.Origin.Processes[ProcessWeb], ServiceMemoryBytes)
		if r.Static() != want {
			t.Errorf("with %d bytes from the builder, Static is %t", reserved, r.Static())
		}
	}
}

func TestAManualLimitKeepsTheReservationOfTheSource(t *testing.T) {
	const mib = 1 << 20
	r := &Release{Processes: map[ProcessType]Process{"web": {MemoryBytes: 512 * mib, ReservedBytes: 128 * mib, Dynamic: true}},
		Origin: &Origin{Declared: map[ProcessType]ManualSettings{"web": {ReservedBytes: 128 * mib}}}}
	for m, want := range map[ManualSettings]int64{
		{MemoryBytes: 1024 * mib}: 128, {MemoryBytes: 64 * mib}: 64, {MemoryBytes: 1024 * mib, ReservedBytes: 300 * mib}: 300,
	} {
		if got := r.Adjusted("web", m).ReservedBytes / mib; got != want {
			t.Errorf("with %v, it reserves %d MiB, want %d", m.DescribeSizes(), got, want)
		}
	}
}
