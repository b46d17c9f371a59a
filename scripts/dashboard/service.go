package main

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
)

// makeService turns an app into a database with a standby, and links the first app to it.
func (m *fakeCluster) makeService(a *api.AppInfo, list *api.ProcessList) {
	a.Service, a.Pair = &cluster.Service{Kind: "postgres", Version: "17", Port: 5432},
		&cluster.Pair{Phase: cluster.PairInStep, Sync: true}
	a.URL = string(a.Name.PrivateHost()) + ":5432"
	list.Allocations = list.Allocations[:min(2, len(list.Allocations))]
	a.Healthy, a.Wanted = len(list.Allocations), len(list.Allocations)
	for i := range list.Allocations {
		list.Allocations[i].Instance = []string{"postgres.1", "postgres-b.1"}[i]
	}
	m.apps[0].Links = []cluster.Link{{To: a.Name, Host: a.Name.PrivateHost(), Variable: "DATABASE_URL"}}
}

// Archives returns a week of backups whose upload to the bucket fails.
func (m *fakeCluster) Archives(_ context.Context, app cluster.AppName) ([]api.ArchiveInfo, error) {
	return []api.ArchiveInfo{{
		Archive: cluster.Archive{App: app, Scheduled: true,
			Rehearsal: &cluster.Rehearsal{At: m.now.Add(-50 * time.Hour),
				Result: "48211 rows in 14 tables; indexes agree with them"}},
		Spans: []api.BackupSpan{{From: m.now.Add(-cluster.BackupsKept), To: m.now.Add(-8 * time.Second)}},
		Copies: []api.BackupCopy{{Place: m.nodes[0].Name, Bytes: 412 << 20},
			{Place: "https://s3.example.com/backups", Bytes: 398 << 20, Failure: "write an object: access denied"}},
	}}, nil
}
