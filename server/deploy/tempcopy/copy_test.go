package tempcopy

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

// fakeDatabases ends each restore with failure.
type fakeDatabases struct {
	failure error
	created []string
}

func (d *fakeDatabases) CreateService(_ context.Context, in api.CreateService, _ func(api.Progress)) (*api.DeployResult, error) {
	if in.From != "" && d.failure != nil {
		return nil, d.failure
	}
	d.created = append(d.created, fmt.Sprintf("%s<%s", in.Name, in.From))
	return nil, nil
}

func TestOnlyAMissingBackupLetsACopyStartEmpty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, service := controltest.New(t), cluster.Service{Kind: "postgres", Version: "17", Port: 1}
		controltest.Propose(t, p, command.CreateService{By: control.Platform(), Name: "db", Path: "/data", Service: service,
			Archive: "0123456789abcdef"})
		missing, member := cluster.NotFound("data_backup", "missing"), &cluster.ProjectMember{}
		for _, c := range []struct {
			data    Data
			failure error
			member  *cluster.ProjectMember
			want    string // the databases, whether it was restored, the warnings and the error
		}{
			{Empty, nil, nil, "[pr-db<] false 0 <nil>"},
			{BackupOrEmpty, nil, nil, "[pr-db<db] true 0 <nil>"},
			{BackupOrEmpty, missing, nil, "[pr-db<] false 1 <nil>"},
			{BackupOrEmpty, missing, member, "[] false 1 <nil>"},
			{BackupOrEmpty, cluster.Conflict("data_backup", "damaged"), nil, "[] false 0 damaged"},
			{Backup, missing, nil, "[] false 0 missing"},
			{Backup, nil, member, "[pr<db] true 0 <nil>"},
		} {
			databases, warnings := &fakeDatabases{failure: c.failure}, 0
			_, restored, err := New(p, Config{Databases: databases}).Create(t.Context(), &Copy{Of: "db", Service: &service, Data: c.data},
				Owner{App: "pr", Host: "db.internal", Member: c.member}, func(api.Progress) { warnings++ })
			if got := fmt.Sprint(databases.created, restored, warnings, err); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		}
	})
}
