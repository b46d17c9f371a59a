package server

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// pendingCopy is a request whose first attempt hangs with a part of the data written.
type pendingCopy struct {
	h, other  *host
	source    *api.VolumeInfo
	target    *cluster.Volume
	interrupt context.CancelFunc
	result    chan error
}

// startCopy lets request fill a volume of app on the node of other, and returns when that hangs.
func startCopy(h, other *host, app cluster.AppName, request func(context.Context, *api.Client) error) *pendingCopy {
	h.t.Helper()
	ctx, cancel := context.WithCancel(h.t.Context())
	h.t.Cleanup(cancel)
	p, client := &pendingCopy{h: h, other: other, interrupt: cancel, result: make(chan error, 1)}, h.client
	disk := other.agent.disk
	disk.with(func() { disk.hang = true })
	go func() { p.result <- request(ctx, client) }()
	h.await("the copy hangs", func() (hangs bool) {
		if len(p.result) > 0 {
			h.t.Fatal(<-p.result)
		}
		disk.with(func() { hangs = !disk.hang })
		return hangs
	})
	for v := range h.server.Store.State().VolumesOf(app) {
		if v.Copy != nil {
			p.target = v
		}
	}
	return p
}

// startVolumeCopy begins to copy the volume data of blog into the volume copy on another node.
func startVolumeCopy(t *testing.T, action string) *pendingCopy {
	t.Helper()
	h, source, other := withTwoNodes(t, "web: ok\n")
	h.agent.disk.write(source.ID, "all files")
	if action == api.CopyRestore {
		if _, err := h.client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpNow}, nil); err != nil {
			t.Fatal(err)
		}
		h.agent.disk.write(source.ID, "later files")
	}
	p := startCopy(h, other, "blog", func(ctx context.Context, c *api.Client) error {
		_, err := c.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: action, Name: "copy", Node: string(other.agent.node.ID)}, nil)
		return err
	})
	h.awaitVolume("copy", "is in its last phase", func(v *api.VolumeInfo) bool { return v.Copy.Phase == cluster.CopyWriting })
	p.source = source
	return p
}

// startServiceRestore begins to restore the service db as db2 on another node.
func startServiceRestore(t *testing.T) *pendingCopy {
	t.Helper()
	h, _, other := withTwoNodes(t, "web: ok\n")
	for _, disk := range []*stubDisk{h.agent.disk, other.agent.disk} {
		disk.with(func() { disk.dump = "all files" })
	}
	if _, err := h.client.CreateService(t.Context(), api.CreateService{Kind: "valkey", Name: "db", Node: h.name}, nil); err != nil {
		t.Fatal(err)
	}
	return startCopy(h, other, "db2", func(ctx context.Context, c *api.Client) error {
		_, err := c.CreateService(ctx, api.CreateService{From: "db", Name: "db2", Node: string(other.agent.node.ID)}, nil)
		return err
	})
}

// changeLeader ends the leader's term with the request in it, and begins another.
func (p *pendingCopy) changeLeader() {
	p.h.t.Helper()
	p.h.restart()
	p.other.stopAgent()
	p.other.server = p.h.server
	p.other.startAgent()
	p.h.t.Cleanup(p.other.stopAgent)
	p.h.await("the request ends", func() bool { return len(p.result) > 0 })
	// A server that stops may close the connection before its response. The CLI explains that case.
	if e, _ := errors.AsType[*cluster.Error](<-p.result); e == nil || e.Code != "broken" && !strings.Contains(e.Message, "continues") {
		p.h.t.Errorf("the request ended with %v", e)
	}
}

func (p *pendingCopy) wantError(text string) {
	p.h.t.Helper()
	p.h.await("the request ends", func() bool { return len(p.result) > 0 })
	if err := <-p.result; err == nil || !strings.Contains(err.Error(), text) {
		p.h.t.Errorf("the request ended with %v, want %q", err, text)
	}
}

// awaitEnd waits for the event that ends the copy, and until the node has removed the partial data.
func (p *pendingCopy) awaitEnd(event string) {
	p.h.t.Helper()
	p.h.await("the copy ends with: "+event, func() bool {
		events, _ := p.h.client.Events(p.h.t.Context(), "", 200)
		return p.h.server.Store.State().CopyTarget(p.target.Copy.ID) == nil &&
			slices.ContainsFunc(events, func(e cluster.Event) bool { return strings.Contains(e.Text, event) })
	})
	if v := p.h.server.Store.State().VolumeByID(p.target.App, p.target.ID); v != nil && (!v.Destroyed || v.Written) {
		p.h.t.Errorf("the partial copy is %+v", v)
	}
}

func (p *pendingCopy) wantFiles(app cluster.AppName, name cluster.VolumeName) {
	p.h.t.Helper()
	v, err := p.h.client.Volume(p.h.t.Context(), app, name)
	if err != nil || !v.Written || v.Incomplete || p.other.agent.disk.read(v.ID) != "all files" || v.CreatedBy != p.target.CreatedBy {
		p.h.t.Fatalf("the result is %+v, %v", v, err)
	}
}

func TestANewLeaderFinishesACopy(t *testing.T) {
	for _, action := range []string{api.CopyMove, api.CopyClone, api.CopyRestore} {
		runInBubble(t, action, func(t *testing.T) {
			p := startVolumeCopy(t, action)
			p.changeLeader()
			filled, source, event := cluster.VolumeName("copy"), cluster.VolumeName("data"), "into copy finished"
			if action == api.CopyMove {
				filled, source, event = source, filled, "volume data moved"
			}
			p.awaitEnd(event)
			p.wantFiles("blog", filled)
			p.h.awaitVolume(source, "keeps the source", func(v *api.VolumeInfo) bool { return v.ID == p.source.ID })
			p.h.awaitVolume("data", "is used", inUse)
		})
	}
}

func TestANewLeaderFinishesARestoreInPlace(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, source, other := withTwoNodes(t, "web: ok\n")
		h.agent.disk.write(source.ID, "all files")
		if _, err := h.client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpNow}, nil); err != nil {
			t.Fatal(err)
		}
		h.agent.disk.write(source.ID, "damaged files")
		p := startCopy(h, other, "blog", func(ctx context.Context, c *api.Client) error {
			return errorOf(c.CopyVolume(ctx, "blog", "data", api.CopyVolume{Action: api.CopyRestore, InPlace: true, Node: string(other.agent.node.ID)}, nil))
		})
		p.changeLeader()
		p.awaitEnd("volume data restored")
		p.wantFiles("blog", "data")
		h.awaitVolume("data-old", "has the old data", func(v *api.VolumeInfo) bool { return v.ID == source.ID })
		h.awaitVolume("data", "is used", inUse)
		h.await("the restored data has a backup, although it has no schedule", func() bool {
			all, _ := h.client.Archives(t.Context(), "blog")
			return slices.ContainsFunc(all, func(x api.ArchiveInfo) bool { return x.Volume == "data" && x.EndedAt.IsZero() && len(x.Spans) > 0 })
		})
	})
}

func TestANewCopyIsNotMissingFromAnOlderReport(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, source, other := withTwoNodes(t, "web: ok\n")
		h.agent.disk.write(source.ID, "all files")
		node := other.agent.node.ID
		clone := api.CopyVolume{Action: api.CopyClone, Name: "copy", Node: string(node)}
		if _, err := h.client.CopyVolume(t.Context(), "blog", "data", clone, nil); err != nil {
			t.Fatal(err)
		}
		st := h.server.Store.State()
		h.server.Components().Fleet.NodeAlive(node, mesh.Heartbeat{Volumes: &mesh.VolumeReport{}})
		if v, err := st.Volume("blog", "copy"); err != nil || h.server.Components().Fleet.Volumes().Missing(st, v) {
			t.Errorf("the copy counts as missing; %v", err)
		}
	})
}

func TestANewLeaderFinishesTheRestoreOfAService(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		p := startServiceRestore(t)
		if err := p.h.client.DestroyApp(t.Context(), "db", "db"); err != nil {
			t.Fatal(err)
		}
		p.h.createApp("db") // the backups now belong to an earlier app, and need a role in the cluster
		p.changeLeader()
		p.awaitEnd("the restore of database db2 finished")
		p.wantFiles("db2", p.target.Name)
		if app, err := p.h.client.App(t.Context(), "db2"); err != nil || app.Healthy != 1 ||
			!strings.HasPrefix(app.Release.Description, "Restore db as of") {
			t.Errorf("the service is %+v, %v", app, err)
		}
	})
}

func TestANewLeaderStartsARestoredServiceWhoseDataIsComplete(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		p := startServiceRestore(t)
		p.other.agent.disk.write(p.target.ID, "all files")
		p.h.propose(command.FinishCopy{By: control.Platform(), ID: p.target.Copy.ID, Volume: p.target.ID})
		p.changeLeader()
		p.h.await("the restore ends", func() bool { return p.h.server.Store.State().CopyTarget(p.target.Copy.ID) == nil })
		p.wantFiles("db2", p.target.Name)
		if a := p.h.server.Store.State().Member("db2", "valkey"); a == nil || !a.Holds(p.target.ID) {
			t.Errorf("the database is %+v, want one on volume %s", a, p.target.ID)
		}
	})
}

func TestACopyWithOlderServersIsCompleteOrGone(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, source, other := withTwoNodes(t, "web: ok\n")
		h.agent.disk.write(source.ID, "all files")
		a := h.server.Components().Volumes
		clone := command.BeginCopy{App: "blog", Name: "copy", Node: other.agent.node.ID,
			Copy: cluster.VolumeCopy{Kind: cluster.CopyClone, From: "data", Source: source.ID}}
		for _, full := range []bool{true, false} {
			other.agent.disk.with(func() { other.agent.disk.full = full })
			_, err := a.CopyInRequest(t.Context(), control.NewReport(nil), clone, nil)
			v, gone := h.server.Store.State().Volume("blog", "copy")
			if (err != nil) != full || (gone != nil) != full || !full && (!v.Written || other.agent.disk.read(v.ID) != "all files") {
				t.Errorf("disk full %t: %v, volume %+v", full, err, v)
			}
		}
	})
}

func TestAnInterruptedClientRollsBackTheRestoreOfAService(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		p := startServiceRestore(t)
		p.interrupt()
		p.awaitEnd("was rolled back: the command was interrupted")
		p.h.await("the service is gone", func() bool { _, err := p.h.server.Store.State().App("db2"); return err != nil })
	})
}

func TestAMoveThatCannotFinishIsRolledBack(t *testing.T) {
	for why, fault := range map[string]func(*pendingCopy){
		"the command was interrupted": func(p *pendingCopy) { p.interrupt() },
		"the destination volume was destroyed": func(p *pendingCopy) {
			if err := p.h.client.DestroyVolume(p.h.t.Context(), "blog", "copy", "copy"); err != nil {
				p.h.t.Fatal(err)
			}
			p.wantError("another command cancelled it")
		},
		"web was started": func(p *pendingCopy) {
			p.h.propose(command.Stop{By: control.Platform(), App: "blog", Start: true})
			p.wantError("web was started")
		},
		"is not connected, after waiting": func(p *pendingCopy) {
			p.other.stopAgent()
			<-time.After(2 * time.Minute)
			p.wantError("was rolled back")
		},
		"the disk is full": func(p *pendingCopy) {
			p.other.agent.disk.with(func() { p.other.agent.disk.full = true })
			p.other.stopAgent()
			p.other.startAgent()
			p.h.t.Cleanup(p.other.stopAgent)
			p.wantError("the disk is full")
		},
	} {
		runInBubble(t, why, func(t *testing.T) {
			p := startVolumeCopy(t, api.CopyMove)
			fault(p)
			p.awaitEnd(why)
			p.h.awaitVolume("data", "is used again", func(v *api.VolumeInfo) bool { return inUse(v) && v.ID == p.source.ID })
		})
	}
}

func TestARestoreAfterALossNamesTheLastBackupBeforeIt(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, lost, other := withTwoNodes(t, "web: ok\n")
		ctx := t.Context()
		backUp := func(action string) {
			t.Helper()
			<-time.After(time.Second)
			if _, err := h.client.BackUp(ctx, "blog", "data", api.BackUp{Action: action}, nil); err != nil {
				t.Fatal(err)
			}
			<-time.After(time.Second)
		}
		h.agent.disk.write(lost.ID, "all files")
		backUp(api.BackUpOn)
		backUp(api.BackUpNow)
		h.propose(command.AcceptVolumeLoss{By: control.Platform(), App: "blog", ID: lost.ID,
			Archive: "0123456789abcdef"})
		h.awaitVolume("data", "starts empty", inUse)
		backUp(api.BackUpNow)
		wish, advice := api.CopyVolume{Action: api.CopyRestore, Name: "empty", Node: string(other.agent.node.ID)}, ""
		_, err := h.client.CopyVolume(ctx, "blog", "data", wish, func(p api.Progress) {
			if p.Kind == api.ProgressWarning {
				_, advice, _ = strings.Cut(p.Text, "--to ")
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		wish.Name = "before"
		if wish.To, err = time.Parse(time.RFC3339Nano, advice); err == nil {
			_, err = h.client.CopyVolume(ctx, "blog", "data", wish, nil)
		}
		if v, _ := h.client.Volume(ctx, "blog", "before"); err != nil || other.agent.disk.read(v.ID) != "all files" {
			t.Errorf("a restore with --to %q: %+v, %v", advice, v, err)
		}
	})
}
