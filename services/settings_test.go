package services

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"paas/cluster"
)

func configured(kind, assignment string) (*Recipe, cluster.Service, error) {
	r, _ := Find(kind)
	s, _ := r.Service("")
	changes, err := ParseAssignments("db", []string{assignment})
	if err == nil {
		s, err = r.WithSettings("db", s, plans[1], changes)
	}
	return r, s, err
}

func TestSettingsAreNormalizedOrRefused(t *testing.T) {
	for _, c := range []struct{ kind, assignment, want string }{
		{"postgres", "work_mem=16M", ":16MB]"},
		{"postgres", "work_mem=1.5MiB", ":1536kB]"},
		{"postgres", "work_mem='8MB'", ":8MB]"},
		{"postgres", "work_mem=", "map[]"},
		{"postgres", "work_mem", "KEY=VALUE"},
		{"postgres", "work_mem=16", "valid values: 64kB"},
		{"postgres", "work_mem=1GB", "at most 50%"},
		{"postgres", "workmem=1MB", "nearest: work_mem"},
		{"postgres", "jit=true", ":on]"},
		{"postgres", "statement_timeout=5min", ":5min]"},
		{"postgres", "statement_timeout=5m", "valid values"},
		{"postgres", "default_statistics_target=09", "valid values"},
		{"postgres", "random_page_cost=NaN", "valid values"},
		{"postgres", "timezone=Europe/Berlin", ":Europe/Berlin]"},
		{"postgres", "timezone=Europe/Atlantis", "valid values"},
		{"postgres", "wal_level=minimal", "backups"},
		{"postgres", "max_connections=10", "part of the plan"},
		{"valkey", "notify-keyspace-events=Ex$", ":Ex$]"},
		{"valkey", "notify-keyspace-events=E'x", "valid values"},
		{"valkey", "appendonly=no", "backups"},
		{"mysql", "sql_mode=traditional, no_zero_date", ":NO_ZERO_DATE,TRADITIONAL]"},
		{"mariadb", "binlog_format=mixed", "backups"},
	} {
		_, s, err := configured(c.kind, c.assignment)
		got := fmt.Sprint(s.AllSettings())
		if e, ok := errors.AsType[*cluster.Error](err); ok {
			got = fmt.Sprintf("%#v", *e)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.assignment, got, c.want)
		}
	}
}

func TestEverySettingAcceptsItsOwnBounds(t *testing.T) {
	for _, kind := range Kinds() {
		r, _ := Find(kind)
		for name, s := range r.Settings {
			if r.Manages(name) || !s.Restarts && !r.Has(ApplySettings) {
				t.Errorf("%s cannot apply %s", kind, name)
			}
			for _, value := range append([]string{s.Min, s.Max, s.Default}, s.Values...) {
				if got, valid := s.normalize(value); value != "" && (!valid || got != value) {
					t.Errorf("%s=%s gives %q, %t", name, value, got, valid)
				}
			}
		}
	}
}

func FuzzSettings(f *testing.F) {
	for _, seed := range []string{"work_mem=1.5G", "timezone=Etc/GMT+1", "sql_mode=traditional,", "notify-keyspace-events=KEA"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, kind := range Kinds() {
			r, s, _ := configured(kind, text)
			again, err := r.WithSettings("db", s, plans[1], s.AllSettings())
			if err := errors.Join(err, s.ValidateSettings()); err != nil || s.SettingChanges(again) != nil {
				t.Errorf("%v becomes %v, %v", s.AllSettings(), again.AllSettings(), err)
			}
			r.ParseSettings("db", text)
		}
	})
}

func TestOlderScriptsNeedARestartForAnySetting(t *testing.T) {
	r, s, _ := configured("postgres", "work_mem=8MB")
	processes, _ := r.Release(s, plans[1])
	if r.Restarts(&cluster.Release{Processes: processes}, s) || !r.Restarts(&cluster.Release{}, s) {
		t.Error("only the release without current scripts must restart")
	}
}

func TestAStandbyKeepsTheLocksOfItsPrimary(t *testing.T) {
	r, s, _ := configured("postgres", "max_locks_per_transaction=128")
	for value, refused := range map[string]bool{"": true, "100": true, "128": false, "1000": false} {
		_, next, _ := configured("postgres", "max_locks_per_transaction="+value)
		if err := r.CheckStandby(&cluster.App{Service: &s, Pair: &cluster.Pair{}}, next); (err != nil) != refused {
			t.Errorf("%q: %v", value, err)
		}
	}
}

func TestOnlyTheValuesOfOfferedSettingsAreShown(t *testing.T) {
	r, _ := Find("postgres")
	current, warnings := r.ParseSettings("db", "work_mem local 8MB\narchive_command ignored hunter2\njit normal off\n")
	if !maps.Equal(current, map[string]string{"work_mem": "8MB", "jit": "off"}) || len(warnings) != 2 ||
		strings.Contains(warnings.String(), "hunter2") {
		t.Errorf("got %v, %q", current, warnings)
	}
}

func TestAMemorySizeIsAPlan(t *testing.T) {
	for size, want := range map[string]string{"768M": "768M", "1024MiB": "1G", "1.5G": "1536M", "0.5G": "small", "64M": "", "5T": ""} {
		if plan, err := FindPlan(size); plan.Name != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v", size, plan.Name, err)
		}
	}
}

func TestSettingsThatMisleadHaveAWarning(t *testing.T) {
	r, s, _ := configured("postgres", "work_mem=100MB")
	_, cache, _ := configured("valkey", "maxmemory-policy=noeviction")
	cache.Cache = true
	warnings := func(s cluster.Service, plan Plan) string {
		r, _ := Find(s.Kind)
		processes, _ := r.Release(s, plan)
		return fmt.Sprint(r.SettingsWarnings(&cluster.App{Name: "db", Service: &s}, &cluster.Release{Processes: processes}).Lines())
	}
	for want, got := range map[string]string{
		"[]":                      warnings(s, plans[1]),
		"config db work_mem=SIZE": warnings(s, plans[0]),
		"still a cache":           warnings(cache, plans[0]),
		"upgrade db":              fmt.Sprint(r.SettingsWarnings(&cluster.App{Name: "db", Service: &s}, &cluster.Release{})),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %s", got, want)
		}
	}
}
