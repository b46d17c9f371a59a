package scheduler

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

func TestHoldings(t *testing.T) {
	born := time.Unix(1000, 0)
	with := func(c cluster.VolumeContent) []cluster.HeldVolume {
		return []cluster.HeldVolume{{ID: "vol-1", App: "blog", Name: "data", Born: born.UnixNano(), Content: c}}
	}
	data := with(cluster.ContentData)
	older := func(app cluster.AppName) []cluster.HeldVolume {
		return []cluster.HeldVolume{{ID: "vol-1", App: app, Name: "data", Content: cluster.ContentData}}
	}
	for _, c := range []struct {
		name    string
		node    cluster.NodeID
		written bool
		held    Holdings
		want    string
	}{
		{"its node is gone", "gone", true, Holdings{"a": data, "b": nil}, "to a written; copy on a"},
		{"a node has yet to report", "gone", true, Holdings{"a": data}, "copy on a"},
		{"two holders", "gone", true, Holdings{"a": data, "b": data}, "copy on a; copy on b"},
		{"the holder is no member", "gone", true, Holdings{"a": nil, "b": nil, "stranger": data}, ""},
		{"its node is up", "b", true, Holdings{"a": data, "b": data}, "copy on a"},
		{"its node is down", "down", true, Holdings{"a": nil, "b": data}, "copy on b"},
		{"its host has a new ID", "down", true, Holdings{"a": data, "b": nil}, "to a written; copy on a"},
		{"placed since the backup", "", false, Holdings{"a": nil, "b": data}, "to b written; copy on b"},
		{"written since the backup", "a", false, Holdings{"a": data}, "to a written"},
		{"created and never used", "a", false, Holdings{"a": with(cluster.ContentUnused)}, ""},
		{"another volume with its ID", "gone", true,
			Holdings{"a": {{ID: "vol-1", App: "blog", Name: "data", Born: 5}}, "b": nil}, "orphan on a"},
		{"another app's, of an older version", "a", false, Holdings{"a": older("payroll")}, "orphan on a"},
		{"its own next to that", "a", true, Holdings{"a": append(older("payroll"), data...)}, "orphan on a"},
		{"renamed, of an older version", "gone", true, Holdings{"a": older("weblog"), "b": nil}, "to a written; copy on a"},
		{"removed from the engine", "a", true, Holdings{"a": nil}, "missing"},
		{"emptied from outside", "a", true, Holdings{"a": with(cluster.ContentLost)}, "missing"},
		{"emptied by the app", "a", true, Holdings{"a": with(cluster.ContentEmptied)}, ""},
		{"not reported", "a", true, Holdings{}, ""},
	} {
		d := new(cluster.Snapshot).State().Draft(1)
		for id, host := range map[cluster.NodeID]string{"a": "h1", "b": "h2", "down": "h1"} {
			n := cluster.Node{ID: id, Name: host, Address: host + ":1", Apps: true, State: cluster.NodeUp,
				FeatureLevel: cluster.LevelRecovery}
			if id == "down" {
				n.State = cluster.NodeDown
			}
			d.PutNode(n)
		}
		v := cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Node: c.node, Written: c.written, CreatedAt: born}
		d.PutVolume(v)
		var got []string
		for _, r := range c.held.Reattachments(d.State()) {
			got = append(got, fmt.Sprint("to ", r.Node, map[bool]string{true: " written"}[r.Written]))
		}
		for _, o := range c.held.Orphans(d.State()) {
			got = append(got, fmt.Sprint(map[bool]string{true: "orphan", false: "copy"}[o.CopyOf == nil], " on ", o.Node))
		}
		if c.held.Missing(d.State(), &v) {
			got = append(got, "missing")
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
