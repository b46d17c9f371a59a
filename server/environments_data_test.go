package server

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

// shopWithoutBackup applies clonedFile, and returns the volume that has data but no backup.
func shopWithoutBackup(t *testing.T) (*host, *cluster.Volume) {
	h := newHostWithDatabases(t)
	h.apply(clonedFile)
	passTime(time.Minute)
	v, err := h.server.Store.State().Volume("shop-store", "rows")
	h.must(err)
	h.agent.disk.write(v.ID, "all rows")
	return h, v
}

func TestACloneMakesTheBackupThatItNeeds(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, v := shopWithoutBackup(t)
		ann := h.invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
		request := api.CloneProject{From: "shop", Environment: "staging", CopyData: true}
		plan, err := ann.PlanClone(t.Context(), request)
		if h.must(err); len(plan.Refusals) > 0 || !strings.Contains(fmt.Sprint(plan.Notes), "is backed up first") {
			t.Fatalf("refusals %v, notes %v", plan.Refusals, plan.Notes)
		}
		if x := h.server.Store.State().ArchiveOf(v.App, v.Name); x != nil {
			t.Fatalf("the plan has made the archive %+v", x)
		}
		request.IfPlan = plan.ID
		h.must(h.runTask(ann, api.TaskStep{Clone: &request}))
		copied, err := h.server.Store.State().Volume("shop-staging-store", "rows")
		if h.must(err); h.agent.disk.read(copied.ID) != "all rows" {
			t.Errorf("the clone has %q", h.agent.disk.read(copied.ID))
		}
		plan, err = ann.PlanClone(t.Context(), api.CloneProject{From: "shop", Environment: "second", CopyData: true})
		if h.must(err); strings.Contains(fmt.Sprint(plan.Notes), "is backed up first") {
			t.Errorf("a second clone makes another backup: %v", plan.Notes)
		}
		if x, all := h.server.Store.State().ArchiveOf(v.App, v.Name), h.fullBackups(v.App); x.Scheduled || len(all) != 1 {
			t.Errorf("the source has the archive %+v with the backups %v", x, all)
		}
	})
}

func TestACloneWhoseBackupFailsCreatesNoProject(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, _ := shopWithoutBackup(t)
		step := api.TaskStep{Clone: &api.CloneProject{From: "shop", Environment: "staging", CopyData: true}}
		h.agent.disk.with(func() { h.agent.disk.unreadable = true })
		h.wantError(h.runTask(h.client, step), cluster.KindConflict, "the disk cannot be read")
		if all, err := h.client.Projects(t.Context()); err != nil || len(all) != 1 {
			t.Errorf("%+v, %v", all, err)
		}
		h.agent.disk.with(func() { h.agent.disk.unreadable = false })
		h.must(h.runTask(h.client, step))
	})
}

func TestARefusedCloneMakesNoBackup(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, v := shopWithoutBackup(t)
		request := api.CloneProject{From: "shop", Environment: "staging", CopyData: true}
		viewer := h.invite(api.CreateUser{Name: "bob", Role: cluster.RoleViewer})
		h.wantError(h.runTask(viewer, api.TaskStep{Clone: &request}), cluster.KindForbidden, "")
		h.must(errorOf(h.client.UpdateProject(t.Context(), "shop", api.UpdateProject{Protected: new(true)})))
		developer := h.invite(api.CreateUser{Name: "ann", Role: cluster.RoleDeveloper})
		h.wantError(h.runTask(developer, api.TaskStep{Clone: &request}), cluster.KindForbidden, "")
		request.IfPlan = "0"
		h.wantError(h.runTask(h.client, api.TaskStep{Clone: &request}), cluster.KindConflict, "has changed")
		if x := h.server.Store.State().ArchiveOf(v.App, v.Name); x != nil {
			t.Errorf("the source has the archive %+v", x)
		}
	})
}
