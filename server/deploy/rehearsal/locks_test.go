package rehearsal

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
)

const tables = "table 5/1 users\ntable 5/2 held 9 items\n"

func TestLongestLocks(t *testing.T) {
	for name, c := range map[string]struct{ samples, want string }{
		"none":                       {"0;900", ""},
		"a new table blocks no one":  {"0 5/3,a,t;900", ""},
		"other locks come and go":    {"0;100 5/1,a,t;200 5/1,a,t 5/2,a,t;700", "users 600ms true"},
		"transactions do not add up": {"0 5/1,a,t;300 5/1,b,t;500", "users 300ms true"},
		"a longer lock on writes":    {"0 5/2,a,f;800 5/1,a,t 5/2,a,f;900", "users 100ms true, held 9 items 900ms false"},
		"a shorter lock on writes":   {"0 5/1,a,t;100 5/1,a,f 5/1,a,t;900", "users 900ms true"},
		"a tie goes by name":         {"0 5/1,a,t 5/2,a,t;50", "held 9 items 50ms true"},
		"the clock steps back":       {"900 5/1,a,t;0", ""},
	} {
		samples := 0
		output := tables + strings.ReplaceAll(";"+c.samples, ";", "\nINFO:  held ")
		locks, err := longestLocks(strings.NewReader(output), func(lockSample) { samples++ })
		var got []string
		for _, l := range locks {
			got = append(got, fmt.Sprintf("%s %s %t", l.Table, l.Held, l.Exclusive))
		}
		if err != nil || strings.Join(got, ", ") != c.want || samples != strings.Count(c.samples, ";")+1 {
			t.Errorf("%s: %q from %d samples, %v; want %q", name, got, samples, err, c.want)
		}
	}
}

// sampledLocks is a database that reports its samples at once, and the end of all locks when the watch ends.
type sampledLocks struct {
	Databases
	samples string
}

func (d sampledLocks) WatchLocks(_ context.Context, _ cluster.AppName, until io.Reader, out io.Writer) error {
	began := time.Now()
	_, _ = fmt.Fprintln(out, tables+strings.ReplaceAll(";"+d.samples, ";", "\nheld "))
	_, _ = io.Copy(io.Discard, until)
	_, err := fmt.Fprintln(out, "held", time.Since(began).Milliseconds())
	return err
}

func TestALockBeyondTheLimitStopsTheMigration(t *testing.T) {
	for _, c := range []struct {
		samples     string
		limit, want time.Duration
	}{
		{"0 5/1,a,t", time.Second, time.Second + lockGrace},
		{"0 5/1,a,t;1001", time.Second, 0},
		{"0 5/1,a,t;1000", time.Second, time.Hour},
		{"0 5/1,a,t", 0, time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &run{Manager: New(nil, Config{Databases: sampledLocks{samples: c.samples}}), report: control.NewReport(nil)}
			r.Release = &cluster.Release{Rollout: cluster.Rollout{RehearseMaxLock: c.limit}}
			began, migrate := time.Now(), func(ctx context.Context) error { return wait.Sleep(ctx, time.Hour) }
			err := r.watchLocks(t.Context(), databaseCopy{original: &cluster.App{}}, migrate)
			if took := time.Since(began); took != c.want || cluster.HasCode(err, codeLock) != (took < time.Hour) {
				t.Errorf("%+v: %v after %s", c, err, took)
			}
		})
	}
}

func FuzzLongestLocks(f *testing.F) {
	f.Add("table 5/3 \x1b[31m\nheld 1 5/3,a,t 5/1,a,f\nheld 9\n")
	f.Fuzz(func(t *testing.T, output string) {
		locks, _ := longestLocks(strings.NewReader(tables+output), func(lockSample) {})
		for _, l := range locks {
			if l.Held <= 0 || l.Table == "" || strings.Contains(l.Table, "\x1b") {
				t.Errorf("%#v", l)
			}
		}
	})
}
