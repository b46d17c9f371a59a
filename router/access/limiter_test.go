package access

import (
	"encoding/binary"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

func addr(n uint32) netip.Addr {
	var b [4]byte
	binary.BigEndian.PutUint32(b[:], n)
	return netip.AddrFrom4(b)
}

// No period has more than twice the rate's requests, the long-term rate is met, and a client that waits for the
// returned time is admitted.
func TestRateHolds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rate := cluster.Rate{Requests: rapid.IntRange(1, 200).Draw(t, "requests"),
			Per: rapid.SampledFrom([]time.Duration{time.Second, time.Minute, time.Hour}).Draw(t, "per")}
		l := newLimiter(rate)
		now := l.epoch
		taken := 0
		for range rapid.IntRange(1, 500).Draw(t, "count") {
			now = now.Add(time.Duration(rapid.Int64Range(0, int64(rate.Per)/int64(rate.Requests)*2).Draw(t, "pause")))
			if wait := l.take(addr(1), now); wait == 0 {
				taken++
			} else if now = now.Add(wait); l.take(addr(1), now) != 0 {
				t.Fatalf("refused after the %v that it was told to wait", wait)
			} else {
				taken++
			}
			if most := rate.Requests + int(now.Sub(l.epoch)*time.Duration(rate.Requests)/rate.Per); taken > most+1 {
				t.Fatalf("%d requests in %v, want %d at most", taken, now.Sub(l.epoch), most)
			}
		}
	})
}

// TestSlowClientsAreNeverRefused: whatever others do, and however many there are.
func TestSlowClientsAreNeverRefused(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rate := cluster.Rate{Requests: rapid.IntRange(1, 50).Draw(t, "requests"), Per: time.Second}
		l := newLimiter(rate)
		now := l.epoch
		for i := range 300 {
			now = now.Add(rate.Per/time.Duration(rate.Requests) + 1)
			if wait := l.take(addr(1), now); wait != 0 {
				t.Fatalf("request %d was refused for %v", i, wait)
			}
			for range rapid.IntRange(0, 5).Draw(t, "others") {
				l.take(addr(rapid.Uint32Range(2, 9).Draw(t, "other")), now)
			}
		}
	})
}

func TestBurstIsExact(t *testing.T) {
	for _, n := range []int{1, 3, 7, 1000, 999_999} {
		l, taken := newLimiter(cluster.Rate{Requests: n, Per: time.Second}), 0
		for range n + 5 {
			if l.take(addr(1), l.epoch) == 0 {
				taken++
			}
		}
		if taken != n {
			t.Errorf("%d/s let %d through at once", n, taken)
		}
	}
}

// TestMillionAddressesTakeLittleMemory: 5 MB for an app, whatever comes.
func TestMillionAddressesTakeLittleMemory(t *testing.T) {
	l := newLimiter(cluster.Rate{Requests: 5, Per: time.Hour})
	var before, after runtime.MemStats
	runtime.GC()
	runtime.GC() // it empties the pools that other tests have filled
	runtime.ReadMemStats(&before)
	for i := range uint32(1_000_000) {
		if wait := l.take(addr(i), l.epoch); wait != 0 {
			t.Fatalf("address %d is new and has to wait %v", i, wait)
		}
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if n := len(l.recent) + len(l.older); n > 2*maxClients {
		t.Errorf("%d addresses are remembered", n)
	}
	grown := int64(after.HeapAlloc) - int64(before.HeapAlloc)
	t.Logf("%d KB", grown>>10)
	if grown > 6<<20 {
		t.Errorf("a million addresses take %d KB", grown>>10)
	}
	runtime.KeepAlive(l)
}

func TestCustomersOfIPv6AreOneClient(t *testing.T) {
	a, b, other := netip.MustParseAddr("2001:db8:1:2::1"), netip.MustParseAddr("2001:db8:1:2:ffff::9"),
		netip.MustParseAddr("2001:db8:1:3::1")
	if clientKey(a) != clientKey(b) || clientKey(a) == clientKey(other) || clientKey(addr(1)) == clientKey(addr(2)) {
		t.Error("a client is a /64 of IPv6, or an address of IPv4")
	}
}

func BenchmarkLimiter(b *testing.B) {
	l := newLimiter(cluster.Rate{Requests: 100, Per: time.Second})
	for i := range b.N {
		l.take(addr(uint32(i%1000)), l.epoch.Add(time.Duration(i)*time.Microsecond))
	}
}
