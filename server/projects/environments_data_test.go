//go:build slow

package projects_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// shopWithoutBackup applies clonedFile, and returns the volume that has data but no backup.
func shopWithoutBackup(t *testing.T) (*servertest.Host, *cluster.Volume) {
	h := servertest.NewHostWithDatabases(t)
	h.Apply(clonedFile)
	servertest.PassTime(time.Minute)
	v, err := h.Server.Store.State().Volume("shop-store", "rows")
	h.Must(err)
	h.Agent.Disk.Write(v.ID, "all rows")
	return h, v
}

func TestACloneMakesTheBackupThatItNeeds(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, v := shopWithoutBackup(t)
		ann := h.Invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
		request := api.CloneProject{From: "shop", Environment: "staging", CopyData: true}
		plan, err := ann.PlanClone(t.Context(), request)
		h.Must(err)
		if len(plan.Refusals) > 0 || !strings.Contains(fmt.Sprint(plan.Notes), "is backed up first") {
			t.Fatalf("refusals %v, notes %v", plan.Refusals, plan.Notes)
		}
		if x := h.Server.Store.State().ArchiveOf(v.App, v.Name); x != nil {
			t.Fatalf("the plan has made the archive %+v", x)
		}
		if text := fmt.Sprint(plan.Services); !strings.Contains(text, ", restored from the latest backup of shop-store") {
			t.Errorf("the plan does not name the origin of the volume: %s", text)
		}
		request.IfPlan = plan.ID
		h.Must(h.RunTask(ann, api.TaskStep{Clone: &request}))
		copied, err := h.Server.Store.State().Volume("shop-staging-store", "rows")
		h.Must(err)
		if h.Agent.Disk.Read(copied.ID) != "all rows" {
			t.Errorf("the clone has %q", h.Agent.Disk.Read(copied.ID))
		}
		plan, err = ann.PlanClone(t.Context(), api.CloneProject{From: "shop", Environment: "second", CopyData: true})
		h.Must(err)
		if strings.Contains(fmt.Sprint(plan.Notes), "is backed up first") {
			t.Errorf("a second clone makes another backup: %v", plan.Notes)
		}
		if x, all := h.Server.Store.State().ArchiveOf(v.App, v.Name), h.FullBackups(v.App); x.Scheduled || len(all) != 1 {
			t.Errorf("the source has the archive %+v with the backups %v", x, all)
		}
	})
}

func TestACloneWhoseBackupFailsCreatesNoProject(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, _ := shopWithoutBackup(t)
		step := api.TaskStep{Clone: &api.CloneProject{From: "shop", Environment: "staging", CopyData: true}}
		h.Agent.Disk.With(func() { h.Agent.Disk.Unreadable = true })
		h.WantError(h.RunTask(h.Client, step), cluster.KindConflict, "the disk cannot be read")
		if all, err := h.Client.Projects(t.Context()); err != nil || len(all) != 1 {
			t.Errorf("%+v, %v", all, err)
		}
		h.Agent.Disk.With(func() { h.Agent.Disk.Unreadable = false })
		h.Must(h.RunTask(h.Client, step))
	})
}

func TestARefusedCloneMakesNoBackup(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, v := shopWithoutBackup(t)
		request := api.CloneProject{From: "shop", Environment: "staging", CopyData: true}
		viewer := h.Invite(api.CreateUser{Name: "bob", Role: cluster.RoleViewer})
		h.WantError(h.RunTask(viewer, api.TaskStep{Clone: &request}), cluster.KindForbidden, "")
		h.Must(servertest.ErrorOf(h.Client.UpdateProject(t.Context(), "shop", api.UpdateProject{Protected: new(true)})))
		developer := h.Invite(api.CreateUser{Name: "ann", Role: cluster.RoleDeveloper})
		h.WantError(h.RunTask(developer, api.TaskStep{Clone: &request}), cluster.KindForbidden, "")
		h.LeaveFree(1)
		h.WantError(h.RunTask(h.Client, api.TaskStep{Clone: &request}), cluster.KindInvalid, "of disk space")
		h.LeaveFree(1 << 20)
		request.IfPlan = "0"
		h.WantError(h.RunTask(h.Client, api.TaskStep{Clone: &request}), cluster.KindConflict, "has changed")
		if x := h.Server.Store.State().ArchiveOf(v.App, v.Name); x != nil {
			t.Errorf("the source has the archive %+v", x)
		}
	})
}
