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
	"paas/server/deploy/pipeline"
	"paas/server/servertest"
	"paas/store/command"
)

func movePhases() []cluster.CopyPhase {
	return []cluster.CopyPhase{cluster.CopyPrecopying, cluster.CopyStopping, cluster.CopyWriting}
}

// start begins the move, and returns when it is held in phase.
func (p *pendingMove) start(phase cluster.CopyPhase) *pendingMove {
	p.Host.T.Helper()
	ctx, cancel := context.WithCancel(p.Host.T.Context())
	p.Host.T.Cleanup(cancel)
	client, from, to := p.Host.Client, p.Host.Agent.Disk, p.Other.Agent.Disk
	from.With(func() { from.Slow = phase == cluster.CopyPrecopying })
	to.With(func() { to.Hang = phase == cluster.CopyWriting })
	p.Interrupt = cancel
	if phase != cluster.CopyStopping {
		p.Host.Agent.OpenGate("gate")
	}
	p.write("first")
	in := api.CopyVolume{Action: api.CopyMove, Name: "data-old", Node: string(p.Other.Agent.Node.ID)}
	go func() { p.Result <- servertest.ErrorOf(client.CopyVolume(ctx, "blog", "data", in, nil)) }()
	p.awaitPhase(phase)
	servertest.PassTime(time.Second)
	return p
}

func (p *pendingMove) awaitPhase(phase cluster.CopyPhase) {
	p.Host.T.Helper()
	p.Target = &p.Host.AwaitVolume("data-old", "is "+string(phase), func(v *api.VolumeInfo) bool {
		return v.Copy != nil && v.Copy.Phase == phase
	}).Volume
}

// wantRunning waits until the move has ended, and app runs on the node of h with the last writes to all volumes.
func (p *pendingMove) wantRunning(app cluster.AppName, h *servertest.Host) {
	p.Host.T.Helper()
	var a *cluster.Allocation
	p.Host.Await("the app runs after the move", func() bool {
		st := p.Host.Server.Store.State()
		a = st.Member(app, "web")
		return a != nil && a.Desired == cluster.DesiredRun && a.Observed.State == cluster.AllocationHealthy &&
			!slices.ContainsFunc(slices.Collect(st.Volumes()), func(v *cluster.Volume) bool { return v.Incomplete && !v.Destroyed })
	})
	for _, source := range p.sources {
		v, err := p.Host.Server.Store.State().Volume(app, source.Name)
		if want := p.Host.Agent.Disk.Read(source.ID); err != nil || !a.Holds(v.ID) || h.Agent.Disk.Read(v.ID) != want {
			p.Host.T.Errorf("the replica lacks %q; the volume is %+v, %v", want, v, err)
		}
	}
}

func TestAMoveCopiesWhileTheAppRunsAndKeepsItsLastWrites(t *testing.T) {
	for _, phase := range movePhases()[:2] {
		servertest.RunInBubble(t, string(phase), func(t *testing.T) {
			p := withTwoVolumes(t).start(phase)
			if stopped := p.Host.Server.Store.State().LookupApp("blog").Stops("web"); stopped != (phase == cluster.CopyStopping) {
				t.Errorf("web is stopped: %t", stopped)
			}
			if got := p.Target.Operation(); got != "the move of volumes data and more" {
				t.Errorf("the operation is %q", got)
			}
			p.write("last")
			p.proceed()
			if err := <-p.Result; err != nil {
				t.Fatal(err)
			}
			p.wantRunning("blog", p.Other)
			p.Host.AwaitVolume("more-old", "is kept", func(v *api.VolumeInfo) bool { return v.ID == p.sources[1].ID })
		})
	}
}

func TestANewLeaderFinishesAMoveFromEachPhase(t *testing.T) {
	for _, phase := range movePhases() {
		servertest.RunInBubble(t, string(phase), func(t *testing.T) {
			p := withTwoVolumes(t).start(phase)
			p.Host.Agent.Disk.With(func() { p.Host.Agent.Disk.Slow = true })
			changeLeader(&p.PendingCopy)
			p.Host.Agent.OpenGate("gate")
			p.awaitPhase(cluster.CopyPrecopying)
			p.Host.AwaitVolume("data", "is used during the new first pass", servertest.InUse)
			p.write("last")
			p.proceed()
			p.wantRunning("blog", p.Other)
		})
	}
}

func TestAMoveIsRolledBackAsAWholeFromEachPhase(t *testing.T) {
	destroy := func(name cluster.VolumeName) func(*pendingMove) {
		return func(p *pendingMove) {
			p.Host.Propose(command.DestroyVolume{By: control.Platform(), App: "blog", Name: name})
		}
	}
	for name, fault := range map[string]func(*pendingMove){
		"interrupted":             func(p *pendingMove) { p.Interrupt() },
		"first target destroyed":  destroy("data-old"),
		"second target destroyed": destroy("more-old"),
		"volume attached":         func(p *pendingMove) { addVolume(p.Host, "third") },
		"destination lost": func(p *pendingMove) {
			p.Other.StopAgent()
			servertest.PassTime(5 * time.Second)
			if p.Host.Server.Store.State().LookupApp("blog").Stops("web") {
				p.Host.T.Error("web stays stopped while the move waits for its destination")
			}
		},
		"source lost": func(p *pendingMove) {
			p.Host.StopAgent()
			servertest.PassTime(3 * time.Minute)
			p.Host.StartAgent()
		},
	} {
		for _, phase := range movePhases() {
			if name == "source lost" && phase == cluster.CopyWriting {
				continue // the stub has sent everything by then; see TestAMoveThatLosesItsSourceInTheFinalPassKeepsAllData
			}
			servertest.RunInBubble(t, name+" while "+string(phase), func(t *testing.T) {
				p := withTwoVolumes(t).start(phase)
				fault(p)
				if <-p.Result == nil {
					t.Error("the move has succeeded")
				}
				awaitEnd(&p.PendingCopy, "the move of volumes data and more was rolled back")
				p.proceed()
				p.wantRunning("blog", p.Host)
			})
		}
	}
}

func TestAMoveFollowsARename(t *testing.T) {
	for _, phase := range movePhases()[:2] {
		servertest.RunInBubble(t, string(phase), func(t *testing.T) {
			p := withTwoVolumes(t).start(phase)
			p.Host.Propose(command.RenameApp{By: control.Platform(), Name: "blog", To: "diary"})
			p.proceed()
			p.wantRunning("diary", p.Other)
		})
	}
}

func TestAMoveWaitsForADeployment(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		p := withTwoVolumes(t).start(cluster.CopyPrecopying)
		// Like a push, this deployment is not a task, so it does not wait for the move.
		direct, deployed := pipeline.Pipeline{Deployer: p.Host.Server.Components().Deployer}, make(chan error, 1)
		tree := pipeline.Archive(servertest.SourceArchive(t, servertest.Procfile("web: boot ready\n")))
		request := pipeline.Request{App: "blog", Source: pipeline.Source{Tree: tree}}
		go func() {
			deployed <- servertest.ErrorOf(direct.Deploy(control.AsPlatform(t.Context()), control.NewReport(nil), request))
		}()
		p.Host.Await("the deployment runs", func() bool { return p.Host.Server.Store.State().ActiveDeployment("blog") != nil })
		p.proceed()
		servertest.PassTime(5 * time.Second)
		p.awaitPhase(cluster.CopyPrecopying)
		p.write("last")
		p.Host.Agent.OpenGate("ready")
		p.Other.Agent.OpenGate("ready")
		p.Host.Must(<-deployed)
		p.wantRunning("blog", p.Other)
	})
}

func TestAMoveTakesAlongAVolumeThatWasNeverUsed(t *testing.T) {
	for name, used := range map[string]bool{"it stays unused": false, "it is first used during the move": true} {
		servertest.RunInBubble(t, name, func(t *testing.T) {
			p := withTwoVolumes(t)
			p.Host.Propose(command.Stop{By: control.Platform(), App: "blog"})
			addVolume(p.Host, "third")
			p.start(cluster.CopyPrecopying)
			if used {
				p.Host.Propose(command.Stop{By: control.Platform(), App: "blog", Start: true})
				p.sources = append(p.sources, &p.Host.AwaitVolume("third", "is used", servertest.InUse).Volume)
				p.write("last")
			}
			p.proceed()
			p.Host.AwaitVolume("third", "has moved", func(v *api.VolumeInfo) bool { return v.Node == p.Other.Agent.Node.ID && v.Written == used })
			if used {
				p.wantRunning("blog", p.Other)
			} else if !p.Host.Server.Store.State().LookupApp("blog").Stops("web") {
				t.Error("the move has started a process that the user had stopped")
			}
		})
	}
}

func TestAMoveToAnOlderNodeStopsTheAppFirst(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		p := withTwoVolumes(t)
		p.Other.StopAgent()
		p.Other.Agent.Level = cluster.LevelLiveMoves - 1
		p.Other.StartAgent()
		t.Cleanup(p.Other.StopAgent)
		servertest.PassTime(5 * time.Second)
		p.start(cluster.CopyStopping)
		if p.Other.Agent.Disk.Read(p.Target.ID) != "" {
			t.Error("the copy has begun while the replica runs")
		}
		p.write("last")
		p.proceed()
		p.wantRunning("blog", p.Other)
	})
}

func TestAMoveTakesAlongTheVolumesOfGuestsAndWorksForDatabases(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, _, other := servertest.WithTwoNodes(t, "web: ok\n")
		h.Apply(`services:
  web: {image: 'web:1', ports: ['3000'], volumes: ['data:/data', 'own:/own'], mem_limit: 64m}
  worker: {image: 'worker:1', volumes: ['data:/data', 'more:/more'], mem_limit: 64m}
volumes: {data: , more: , own: }
`)
		for _, disk := range []*servertest.StubDisk{h.Agent.Disk, other.Agent.Disk} {
			disk.With(func() { disk.Dump = "empty" })
		}
		if _, err := h.Client.CreateService(t.Context(), api.CreateService{Kind: "valkey", Name: "db"}, nil); err != nil {
			t.Fatal(err)
		}
		for app, count := range map[cluster.AppName]int{"shop-worker": 3, "db": 1} {
			st := h.Server.Store.State()
			sources := st.ColocatedWith(slices.Collect(st.VolumesOf(app))[0])
			from, to, node := h, other, other.Agent.Node.ID
			if sources[0].Node == node {
				from, to, node = other, h, h.Server.Node().ID
			}
			for _, v := range sources {
				from.Agent.Disk.Write(v.ID, string(v.Name))
			}
			var last string
			in := api.CopyVolume{Action: api.CopyMove, Name: "old", Node: string(node)}
			if _, err := h.Client.CopyVolume(t.Context(), app, sources[0].Name, in, func(p api.Progress) { last = p.Text }); err != nil {
				t.Fatal(err)
			}
			if len(sources) != count || !strings.HasPrefix(last, cluster.VolumeList(cluster.VolumeNames(sources))) {
				t.Errorf("the move of %d volumes ends with %q", len(sources), last)
			}
			for _, source := range sources {
				h.Await("all users have volume "+string(source.Name), func() bool {
					st := h.Server.Store.State()
					v, err := st.Volume(source.App, source.Name)
					return err == nil && to.Agent.Disk.Read(v.ID) == string(v.Name) && len(st.Holders(v)) == len(source.Attachments())
				})
			}
		}
	})
}

func TestARestoreInPlaceNamesTheOtherLostVolumeInsteadOfWaiting(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		p := withTwoVolumes(t).start(cluster.CopyPrecopying)
		p.proceed()
		p.wantRunning("blog", p.Other)
		for _, v := range p.sources {
			if _, err := p.Host.Client.BackUp(t.Context(), "blog", v.Name, api.BackUp{Action: api.BackUpNow}, nil); err != nil {
				t.Fatal(err)
			}
		}
		p.Other.StopAgent()
		servertest.PassTime(time.Minute)
		p.Host.Propose(command.RemoveNode{By: control.Platform(), ID: p.Other.Agent.Node.ID, Force: true})
		for _, v := range p.sources {
			var said string
			in := api.CopyVolume{Action: api.CopyRestore, InPlace: true}
			_, err := p.Host.Client.CopyVolume(t.Context(), "blog", v.Name, in, func(p api.Progress) { said += p.Text + "\n" })
			if err != nil || strings.Contains(said, "paas volumes restore more --in-place -a blog") != (v.Name == "data") {
				t.Fatalf("the restore of %s returns %v after:\n%s", v.Name, err, said)
			}
		}
		p.wantRunning("blog", p.Host)
	})
}

func TestAMoveAndACloneShowTheRemainingTime(t *testing.T) {
	for action, want := range map[string]string{api.CopyMove: " of 640 KiB, ", api.CopyClone: " of 320 KiB, "} {
		servertest.RunInBubble(t, action, func(t *testing.T) {
			p := withTwoVolumes(t)
			p.write(strings.Repeat("x", 320<<10-len(" of data")))
			p.proceed()
			p.Host.Agent.Disk.With(func() { p.Host.Agent.Disk.Pace = time.Second })
			var shown string
			in := api.CopyVolume{Action: action, Name: "copy", Node: string(p.Other.Agent.Node.ID)}
			p.Host.Must(servertest.ErrorOf(p.Host.Client.CopyVolume(t.Context(), "blog", "data", in, func(p api.Progress) { shown += p.Text + "\n" })))
			if !strings.Contains(shown, want) || !strings.Contains(shown, "s left") {
				t.Error(shown)
			}
		})
	}
}

func TestAMoveThatLosesItsSourceInTheFinalPassKeepsAllData(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		p := withTwoVolumes(t).start(cluster.CopyStopping)
		p.write(strings.Repeat("last", 80<<10))
		p.Host.Agent.Disk.With(func() { p.Host.Agent.Disk.Pace = time.Second })
		p.proceed()
		p.awaitPhase(cluster.CopyWriting)
		servertest.PassTime(3 * time.Second)
		p.Host.StopAgent()
		if <-p.Result == nil {
			t.Fatal("the move has succeeded with a part of the data")
		}
		p.Host.StartAgent()
		awaitEnd(&p.PendingCopy, "the move of volumes data and more was rolled back")
		p.wantRunning("blog", p.Host)
	})
}
