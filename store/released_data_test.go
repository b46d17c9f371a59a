package store

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"testing"
	"testing/synctest"

	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/store/codec"
	formats "paas/test/released"
)

// TestReleasedStateOpensWhole opens the snapshot and the log that each release wrote, and compares the state with that
// release's export.
func TestReleasedStateOpensWhole(t *testing.T) {
	formats.Each(t, func(t *testing.T, _ int, dir string) {
		synctest.Test(t, func(t *testing.T) { checkReleasedStateOpensWhole(t, dir) })
	})
}

func checkReleasedStateOpensWhole(t *testing.T, dir string) {
	data := fixture.ReadFile(t, filepath.Join(dir, "export.json"))
	var want struct{ Nodes []cluster.Node }
	if err := json.Unmarshal(data, &want); err != nil {
		t.Fatal(err)
	}
	s, err := Open(Config{Dir: filepath.Join(dir, "data", "raft"), Node: want.Nodes[0].ID, Logger: quiet()})
	if err != nil {
		t.Fatal(err)
	}
	before, _ := s.stores.snapshots.List()
	r := start(t, s)
	if state := s.State(); len(before) == 0 || before[0].Index == 0 || before[0].Index >= state.Index() {
		t.Errorf("index %d after snapshots %v: the data needs a snapshot and a log after it", state.Index(), before)
	}
	now, err := codec.Export(s.State())
	if err != nil {
		t.Fatal(err)
	}
	r.stop()
	var old, got map[string]any
	if err := json.Unmarshal(data, &old); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(now, &got); err != nil {
		t.Fatal(err)
	}
	for table, rows := range old {
		if list, ok := rows.([]any); ok && len(list) == 0 && table != "locks" && table != "files" { // of public certificates
			t.Errorf("the data has no %s", table)
		}
	}
	for _, what := range lost(old, got, "state") {
		t.Error(what)
	}
}

// lost lists the values of old that now lacks. New fields are allowed.
func lost(old, now any, path string) []string {
	switch o := old.(type) {
	case map[string]any:
		n, _ := now.(map[string]any)
		var all []string
		for key, v := range o {
			all = append(all, lost(v, n[key], path+"."+key)...)
		}
		return all
	case []any:
		n, _ := now.([]any)
		if len(n) != len(o) {
			return []string{fmt.Sprintf("%s has %d entries, had %d", path, len(n), len(o))}
		}
		var all []string
		for i, v := range o {
			all = append(all, lost(v, n[i], fmt.Sprintf("%s[%d]", path, i))...)
		}
		return all
	}
	if reflect.DeepEqual(old, now) {
		return nil
	}
	return []string{fmt.Sprintf("%s is %v, was %v", path, now, old)}
}
