package rehearsal

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/deploy"
	"paas/server/deploy/tempcopy"
	"paas/store/command"
)

// largeDatabases have 4 GiB of data each.
type largeDatabases struct{ Databases }

func (largeDatabases) SizeOf(context.Context, cluster.AppName) (int64, error) { return 4 << 30, nil }

func TestARehearsalMustNotFillTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		controltest.Propose(t, p, command.RegisterNode{By: control.Platform(), Node: cluster.Node{ID: controltest.NodeID, Name: "a", Zone: "a", Apps: true,
			MemoryBytes: 1 << 30, CPUMilli: 1000, State: cluster.NodeUp}})
		for want, space := range map[string]cluster.Space{
			"<nil>":                  {TotalBytes: 100 << 30, FreeBytes: 20 << 30},
			"would have a full disk": {TotalBytes: 100 << 30, FreeBytes: 18 << 30},
			"of disk space":          {TotalBytes: 11 << 30, FreeBytes: 10 << 30, VolumesCompress: true},
			"95% full":               {TotalBytes: 100 << 30, FreeBytes: 50 << 30, TotalFiles: 100, FreeFiles: 5, Level: cluster.SpaceFull},
		} {
			spaces := func(cluster.NodeID) []cluster.Space { return []cluster.Space{space} }
			db := databaseCopy{Copy: tempcopy.Copy{Of: "db", Service: &cluster.Service{Kind: "postgres"}, Data: tempcopy.Backup}}
			config := Config{Databases: largeDatabases{}, Spaces: spaces, Copies: tempcopy.New(p, tempcopy.Config{Spaces: spaces})}
			r := &run{Manager: New(p, config), report: control.NewReport(nil), copies: []databaseCopy{db, db},
				Rehearsal: deploy.Rehearsal{State: p.Store.State(), Release: &cluster.Release{}}}
			if err := r.placeCopies(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		}
	})
}
