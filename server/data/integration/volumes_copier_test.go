//go:build slow

package integration

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

// startVolumeCopy begins to copy the volume data of blog into the volume copy on another node.
func startVolumeCopy(t *testing.T, action string) *servertest.PendingCopy {
	t.Helper()
	h, source, other := servertest.WithTwoNodes(t, "web: ok\n")
	h.Agent.Disk.Write(source.ID, "all files")
	if action == api.CopyRestore {
		if _, err := h.Client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpNow}, nil); err != nil {
			t.Fatal(err)
		}
		h.Agent.Disk.Write(source.ID, "later files")
	}
	p := servertest.StartCopy(h, other, "blog", func(ctx context.Context, c *api.Client) error {
		_, err := c.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: action, Name: "copy", Node: string(other.Agent.Node.ID)}, nil)
		return err
	})
	h.AwaitVolume("copy", "is in its last phase", func(v *api.VolumeInfo) bool { return v.Copy.Phase == cluster.CopyWriting })
	p.Source = source
	return p
}

// startServiceRestore begins to restore the service db as db2 on another node.
func startServiceRestore(t *testing.T) *servertest.PendingCopy { return startServiceRestoreIn(t, "") }

// startServiceRestoreIn is startServiceRestore into a new protected project, unless that is "".
func startServiceRestoreIn(t *testing.T, project cluster.ProjectName) *servertest.PendingCopy {
	t.Helper()
	h, _, other := servertest.WithTwoNodes(t, "web: ok\n")
	if project != "" {
		h.Must(servertest.ErrorOf(h.Client.CreateProject(t.Context(), api.CreateProject{Name: project})))
		h.Must(servertest.ErrorOf(h.Client.UpdateProject(t.Context(), project, api.UpdateProject{Protected: new(true)})))
	}
	for _, disk := range []*servertest.StubDisk{h.Agent.Disk, other.Agent.Disk} {
		disk.With(func() { disk.Dump = "all files" })
	}
	if _, err := h.Client.CreateService(t.Context(), api.CreateService{Kind: "valkey", Name: "db", Node: h.Name}, nil); err != nil {
		t.Fatal(err)
	}
	return servertest.StartCopy(h, other, "db2", func(ctx context.Context, c *api.Client) error {
		_, err := c.CreateService(ctx, api.CreateService{From: "db", Name: "db2", Node: string(other.Agent.Node.ID), InProject: project}, nil)
		return err
	})
}

// changeLeader ends the leader's term with the request in it, and begins another.
func changeLeader(p *servertest.PendingCopy) {
	p.Host.T.Helper()
	p.Host.Restart()
	p.Other.StopAgent()
	p.Other.Server = p.Host.Server
	p.Other.StartAgent()
	p.Host.T.Cleanup(p.Other.StopAgent)
	p.Interrupt() // the server has another port now, so the client can neither follow its task nor cancel it
	p.Host.Await("the request ends", func() bool { return len(p.Result) > 0 })
	if err := <-p.Result; !cluster.HasCode(err, api.CodeTaskContinues) {
		p.Host.T.Errorf("the request ended with %v", err)
	}
}

// awaitEnd waits for the event that ends the copy, and until the node has removed the partial data.
func awaitEnd(p *servertest.PendingCopy, event string) {
	p.Host.T.Helper()
	p.Host.Await("the copy ends with: "+event, func() bool {
		events, _ := p.Host.Client.Events(p.Host.T.Context(), "", 200)
		return p.Host.Server.Store.State().CopyTarget(p.Target.Copy.ID) == nil &&
			slices.ContainsFunc(events, func(e cluster.Event) bool { return strings.Contains(e.Text, event) })
	})
	if v := p.Host.Server.Store.State().VolumeByID(p.Target.App, p.Target.ID); v != nil && (!v.Destroyed || v.Written) {
		p.Host.T.Errorf("the partial copy is %+v", v)
	}
}

func wantFiles(p *servertest.PendingCopy, app cluster.AppName, name cluster.VolumeName) {
	p.Host.T.Helper()
	v, err := p.Host.Client.Volume(p.Host.T.Context(), app, name)
	if err != nil || !v.Written || v.Incomplete || p.Other.Agent.Disk.Read(v.ID) != "all files" || v.CreatedBy != p.Target.CreatedBy {
		p.Host.T.Fatalf("the result is %+v, %v", v, err)
	}
}

func TestANewLeaderFinishesACopy(t *testing.T) {
	for _, action := range []string{api.CopyMove, api.CopyClone, api.CopyRestore} {
		servertest.RunInBubble(t, action, func(t *testing.T) {
			p := startVolumeCopy(t, action)
			changeLeader(p)
			filled, source, event := cluster.VolumeName("copy"), cluster.VolumeName("data"), "into copy finished"
			if action == api.CopyMove {
				filled, source, event = source, filled, "volume data moved"
			}
			awaitEnd(p, event)
			wantFiles(p, "blog", filled)
			p.Host.AwaitVolume(source, "keeps the source", func(v *api.VolumeInfo) bool { return v.ID == p.Source.ID })
			p.Host.AwaitVolume("data", "is used", servertest.InUse)
		})
	}
}

func TestANewLeaderFinishesARestoreInPlace(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, source, other := servertest.WithTwoNodes(t, "web: ok\n")
		h.Agent.Disk.Write(source.ID, "all files")
		if _, err := h.Client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpNow}, nil); err != nil {
			t.Fatal(err)
		}
		h.Agent.Disk.Write(source.ID, "damaged files")
		p := servertest.StartCopy(h, other, "blog", func(ctx context.Context, c *api.Client) error {
			return servertest.ErrorOf(c.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: api.CopyRestore, InPlace: true, Node: string(other.Agent.Node.ID)}, nil))
		})
		changeLeader(p)
		awaitEnd(p, "volume data restored")
		wantFiles(p, "blog", "data")
		h.AwaitVolume("data-old", "has the old data", func(v *api.VolumeInfo) bool { return v.ID == source.ID })
		h.AwaitVolume("data", "is used", servertest.InUse)
		h.Await("the restored data has a backup, although it has no schedule", func() bool {
			all, _ := h.Client.Archives(t.Context(), "blog")
			return slices.ContainsFunc(all, func(x api.ArchiveInfo) bool { return x.Volume == "data" && x.EndedAt.IsZero() && len(x.Spans) > 0 })
		})
	})
}

func TestANewLeaderFinishesTheRestoreOfAService(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		p := startServiceRestore(t)
		if err := p.Host.Client.DestroyApp(t.Context(), "db", "db"); err != nil {
			t.Fatal(err)
		}
		p.Host.CreateApp("db") // the backups now belong to an earlier app, and need a role in the cluster
		changeLeader(p)
		awaitEnd(p, "the restore of database db2 finished")
		wantFiles(p, "db2", p.Target.Name)
		if app, err := p.Host.Client.App(t.Context(), "db2"); err != nil || app.Healthy != 1 ||
			!strings.HasPrefix(app.Release.Description, "Restore db as of") {
			t.Errorf("the service is %+v, %v", app, err)
		}
	})
}

func TestANewLeaderStartsARestoredServiceWhoseDataIsComplete(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		p := startServiceRestore(t)
		p.Other.Agent.Disk.Write(p.Target.ID, "all files")
		p.Host.Propose(command.FinishCopy{By: control.Platform(), ID: p.Target.Copy.ID, Volume: p.Target.ID})
		changeLeader(p)
		p.Host.Await("the restore ends", func() bool { return p.Host.Server.Store.State().CopyTarget(p.Target.Copy.ID) == nil })
		wantFiles(p, "db2", p.Target.Name)
		if a := p.Host.Server.Store.State().Member("db2", "valkey"); a == nil || !a.Holds(p.Target.ID) {
			t.Errorf("the database is %+v, want one on volume %s", a, p.Target.ID)
		}
	})
}

func TestAnInterruptedClientRollsBackTheRestoreOfAService(t *testing.T) {
	for _, project := range []cluster.ProjectName{"", "shop"} {
		servertest.InBubble(t, func(t *testing.T) {
			p := startServiceRestoreIn(t, project)
			p.Interrupt()
			awaitEnd(p, "was rolled back: the command was interrupted")
			p.Host.Await("the service is gone", func() bool { _, err := p.Host.Server.Store.State().App("db2"); return err != nil })
		})
	}
}

func TestAnInterruptedClientRollsBackAMove(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		p := startVolumeCopy(t, api.CopyMove)
		p.Interrupt()
		awaitEnd(p, "the command was interrupted")
		p.Host.AwaitVolume("data", "is used again", func(v *api.VolumeInfo) bool { return servertest.InUse(v) && v.ID == p.Source.ID })
	})
}

func TestARestoreAfterALossNamesTheLastBackupBeforeIt(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, lost, other := servertest.WithTwoNodes(t, "web: ok\n")
		ctx := t.Context()
		backUp := func(action string) {
			t.Helper()
			<-time.After(time.Second)
			if _, err := h.Client.BackUp(ctx, "blog", "data", api.BackUp{Action: action}, nil); err != nil {
				t.Fatal(err)
			}
			<-time.After(time.Second)
		}
		h.Agent.Disk.Write(lost.ID, "all files")
		backUp(api.BackUpOn)
		backUp(api.BackUpNow)
		h.Propose(command.AcceptVolumeLoss{By: control.Platform(), App: "blog", ID: lost.ID,
			Archive: "0123456789abcdef"})
		h.AwaitVolume("data", "starts empty", servertest.InUse)
		backUp(api.BackUpNow)
		wish, advice := api.CopyVolume{Action: api.CopyRestore, Name: "empty", Node: string(other.Agent.Node.ID)}, ""
		_, err := h.Client.CopyVolume(ctx, "blog", "data", wish, func(p api.Progress) {
			if p.Kind == api.ProgressWarning {
				_, advice, _ = strings.Cut(p.Text, "--to ")
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		wish.Name = "before"
		if wish.To, err = time.Parse(time.RFC3339Nano, advice); err == nil {
			_, err = h.Client.CopyVolume(ctx, "blog", "data", wish, nil)
		}
		if v, _ := h.Client.Volume(ctx, "blog", "before"); err != nil || other.Agent.Disk.Read(v.ID) != "all files" {
			t.Errorf("a restore with --to %q: %+v, %v", advice, v, err)
		}
	})
}
