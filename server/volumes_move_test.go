package server

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

// precopy is the first pass of a move. It sends nothing, as if all files changed afterwards.
func (d *stubDisk) precopy(ctx context.Context, t mesh.Terminal) error {
	for {
		var slow bool
		if d.with(func() { slow = d.slow }); !slow {
			return mesh.AwaitFinalPass(ctx, t)
		}
		if err := wait.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// pendingMove is a move of the volumes data and more of blog, which a test takes from phase to phase.
type pendingMove struct {
	pendingCopy
	sources []*cluster.Volume
}

func movePhases() []cluster.CopyPhase {
	return []cluster.CopyPhase{cluster.CopyPrecopying, cluster.CopyStopping, cluster.CopyWriting}
}

func withTwoVolumes(t *testing.T) *pendingMove {
	t.Helper()
	h, _, other := withTwoNodes(t, "web: ok\n")
	h.addVolume("more")
	h.awaitVolume("more", "is used", inUse)
	h.mustDeploy("blog", procfile("web: linger gate\n"))
	return &pendingMove{pendingCopy{h: h, other: other, result: make(chan error, 1)}, h.server.Store.State().AttachedTo("blog", "web")}
}

func (h *host) addVolume(name cluster.VolumeName) {
	h.propose(command.CreateVolume{By: control.Platform(), App: "blog", Name: name})
	h.propose(command.AttachVolume{By: control.Platform(), App: "blog", Name: name, Process: "web", Path: "/" + string(name)})
}

// start begins the move, and returns when it is held in phase.
func (p *pendingMove) start(phase cluster.CopyPhase) *pendingMove {
	p.h.t.Helper()
	ctx, cancel := context.WithCancel(p.h.t.Context())
	p.h.t.Cleanup(cancel)
	client, from, to := p.h.client, p.h.agent.disk, p.other.agent.disk
	from.with(func() { from.slow = phase == cluster.CopyPrecopying })
	to.with(func() { to.hang = phase == cluster.CopyWriting })
	if p.interrupt = cancel; phase != cluster.CopyStopping {
		p.h.agent.release("gate")
	}
	p.write("first")
	in := api.CopyVolume{Action: api.CopyMove, Name: "data-old", Node: string(p.other.agent.node.ID)}
	go func() { p.result <- errorOf(client.CopyVolume(ctx, "blog", "data", in, nil)) }()
	p.awaitPhase(phase)
	passTime(time.Second)
	return p
}

func (p *pendingMove) awaitPhase(phase cluster.CopyPhase) {
	p.h.t.Helper()
	p.target = &p.h.awaitVolume("data-old", "is "+string(phase), func(v *api.VolumeInfo) bool {
		return v.Copy != nil && v.Copy.Phase == phase
	}).Volume
}

func (p *pendingMove) write(text string) {
	for _, v := range p.sources {
		p.h.agent.disk.write(v.ID, text+" of "+string(v.Name))
	}
}

func (p *pendingMove) proceed() {
	p.h.agent.disk.with(func() { p.h.agent.disk.slow = false })
	p.h.agent.release("gate")
}

// wantRunning waits until the move has ended, and app runs on the node of h with the last writes to all volumes.
func (p *pendingMove) wantRunning(app cluster.AppName, h *host) {
	p.h.t.Helper()
	var a *cluster.Allocation
	p.h.await("the app runs after the move", func() bool {
		st := p.h.server.Store.State()
		a = st.Member(app, "web")
		return a != nil && a.Desired == cluster.DesiredRun && a.Observed.State == cluster.AllocationHealthy &&
			!slices.ContainsFunc(slices.Collect(st.Volumes()), func(v *cluster.Volume) bool { return v.Incomplete && !v.Destroyed })
	})
	for _, source := range p.sources {
		v, err := p.h.server.Store.State().Volume(app, source.Name)
		if want := p.h.agent.disk.read(source.ID); err != nil || !a.Holds(v.ID) || h.agent.disk.read(v.ID) != want {
			p.h.t.Errorf("the replica lacks %q; the volume is %+v, %v", want, v, err)
		}
	}
}

func TestAMoveCopiesWhileTheAppRunsAndKeepsItsLastWrites(t *testing.T) {
	for _, phase := range movePhases()[:2] {
		runInBubble(t, string(phase), func(t *testing.T) {
			p := withTwoVolumes(t).start(phase)
			if stopped := p.h.server.Store.State().LookupApp("blog").Stops("web"); stopped != (phase == cluster.CopyStopping) {
				t.Errorf("web is stopped: %t", stopped)
			}
			if got := p.target.Operation(); got != "the move of volumes data and more" {
				t.Errorf("the operation is %q", got)
			}
			p.write("last")
			p.proceed()
			if err := <-p.result; err != nil {
				t.Fatal(err)
			}
			p.wantRunning("blog", p.other)
			p.h.awaitVolume("more-old", "is kept", func(v *api.VolumeInfo) bool { return v.ID == p.sources[1].ID })
		})
	}
}

func TestANewLeaderFinishesAMoveFromEachPhase(t *testing.T) {
	for _, phase := range movePhases() {
		runInBubble(t, string(phase), func(t *testing.T) {
			p := withTwoVolumes(t).start(phase)
			p.h.agent.disk.with(func() { p.h.agent.disk.slow = true })
			p.changeLeader()
			p.h.agent.release("gate")
			p.awaitPhase(cluster.CopyPrecopying)
			p.h.awaitVolume("data", "is used during the new first pass", inUse)
			p.write("last")
			p.proceed()
			p.wantRunning("blog", p.other)
		})
	}
}

func TestAMoveIsRolledBackAsAWholeFromEachPhase(t *testing.T) {
	destroy := func(name cluster.VolumeName) func(*pendingMove) {
		return func(p *pendingMove) {
			p.h.propose(command.DestroyVolume{By: control.Platform(), App: "blog", Name: name})
		}
	}
	for name, fault := range map[string]func(*pendingMove){
		"interrupted":             func(p *pendingMove) { p.interrupt() },
		"first target destroyed":  destroy("data-old"),
		"second target destroyed": destroy("more-old"),
		"volume attached":         func(p *pendingMove) { p.h.addVolume("third") },
		"destination lost": func(p *pendingMove) {
			p.other.stopAgent()
			if passTime(5 * time.Second); p.h.server.Store.State().LookupApp("blog").Stops("web") {
				p.h.t.Error("web stays stopped while the move waits for its destination")
			}
		},
		"source lost": func(p *pendingMove) {
			p.h.stopAgent()
			passTime(3 * time.Minute)
			p.h.startAgent()
		},
	} {
		for _, phase := range movePhases() {
			if name == "source lost" && phase == cluster.CopyWriting {
				continue // the stub has sent everything by then; see TestAMoveThatLosesItsSourceInTheFinalPassKeepsAllData
			}
			runInBubble(t, name+" while "+string(phase), func(t *testing.T) {
				p := withTwoVolumes(t).start(phase)
				fault(p)
				if <-p.result == nil {
					t.Error("the move has succeeded")
				}
				p.awaitEnd("the move of volumes data and more was rolled back")
				p.proceed()
				p.wantRunning("blog", p.h)
			})
		}
	}
}

func TestAMoveFollowsARename(t *testing.T) {
	for _, phase := range movePhases()[:2] {
		runInBubble(t, string(phase), func(t *testing.T) {
			p := withTwoVolumes(t).start(phase)
			p.h.propose(command.RenameApp{By: control.Platform(), Name: "blog", To: "diary"})
			p.proceed()
			p.wantRunning("diary", p.other)
		})
	}
}

func TestAMoveWaitsForADeployment(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		p := withTwoVolumes(t).start(cluster.CopyPrecopying)
		deployed := make(chan struct{})
		go func() { defer close(deployed); p.h.mustDeploy("blog", procfile("web: boot ready\n")) }()
		p.h.await("the deployment runs", func() bool { return p.h.server.Store.State().ActiveDeployment("blog") != nil })
		p.proceed()
		passTime(5 * time.Second)
		p.awaitPhase(cluster.CopyPrecopying)
		p.write("last")
		p.h.agent.release("ready")
		p.other.agent.release("ready")
		<-deployed
		p.wantRunning("blog", p.other)
	})
}

func TestAMoveTakesAlongAVolumeThatWasNeverUsed(t *testing.T) {
	for name, used := range map[string]bool{"it stays unused": false, "it is first used during the move": true} {
		runInBubble(t, name, func(t *testing.T) {
			p := withTwoVolumes(t)
			p.h.propose(command.Stop{By: control.Platform(), App: "blog"})
			p.h.addVolume("third")
			if p.start(cluster.CopyPrecopying); used {
				p.h.propose(command.Stop{By: control.Platform(), App: "blog", Start: true})
				p.sources = append(p.sources, &p.h.awaitVolume("third", "is used", inUse).Volume)
				p.write("last")
			}
			p.proceed()
			p.h.awaitVolume("third", "has moved", func(v *api.VolumeInfo) bool { return v.Node == p.other.agent.node.ID && v.Written == used })
			if used {
				p.wantRunning("blog", p.other)
			} else if !p.h.server.Store.State().LookupApp("blog").Stops("web") {
				t.Error("the move has started a process that the user had stopped")
			}
		})
	}
}

func TestAMoveToAnOlderNodeStopsTheAppFirst(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		p := withTwoVolumes(t)
		p.other.stopAgent()
		p.other.agent.level = cluster.LevelLiveMoves - 1
		p.other.startAgent()
		t.Cleanup(p.other.stopAgent)
		passTime(5 * time.Second)
		if p.start(cluster.CopyStopping); p.other.agent.disk.read(p.target.ID) != "" {
			t.Error("the copy has begun while the replica runs")
		}
		p.write("last")
		p.proceed()
		p.wantRunning("blog", p.other)
	})
}

func TestAMoveTakesAlongTheVolumesOfGuestsAndWorksForDatabases(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, _, other := withTwoNodes(t, "web: ok\n")
		h.apply(`services:
  web: {image: 'web:1', ports: ['3000'], volumes: ['data:/data', 'own:/own'], mem_limit: 64m}
  worker: {image: 'worker:1', volumes: ['data:/data', 'more:/more'], mem_limit: 64m}
volumes: {data: , more: , own: }
`)
		for _, disk := range []*stubDisk{h.agent.disk, other.agent.disk} {
			disk.with(func() { disk.dump = "empty" })
		}
		if _, err := h.client.CreateService(t.Context(), api.CreateService{Kind: "valkey", Name: "db"}, nil); err != nil {
			t.Fatal(err)
		}
		for app, count := range map[cluster.AppName]int{"shop-worker": 3, "db": 1} {
			st := h.server.Store.State()
			sources := st.ColocatedWith(slices.Collect(st.VolumesOf(app))[0])
			from, to, node := h, other, other.agent.node.ID
			if sources[0].Node == node {
				from, to, node = other, h, h.server.Node().ID
			}
			for _, v := range sources {
				from.agent.disk.write(v.ID, string(v.Name))
			}
			var last string
			in := api.CopyVolume{Action: api.CopyMove, Name: "old", Node: string(node)}
			if _, err := h.client.CopyVolume(t.Context(), app, sources[0].Name, in, func(p api.Progress) { last = p.Text }); err != nil {
				t.Fatal(err)
			}
			if len(sources) != count || !strings.HasPrefix(last, cluster.VolumeList(cluster.VolumeNames(sources))) {
				t.Errorf("the move of %d volumes ends with %q", len(sources), last)
			}
			for _, source := range sources {
				h.await("all users have volume "+string(source.Name), func() bool {
					st := h.server.Store.State()
					v, err := st.Volume(source.App, source.Name)
					return err == nil && to.agent.disk.read(v.ID) == string(v.Name) && len(st.Holders(v)) == len(source.Attachments())
				})
			}
		}
	})
}

func TestARestoreInPlaceNamesTheOtherLostVolumeInsteadOfWaiting(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		p := withTwoVolumes(t).start(cluster.CopyPrecopying)
		p.proceed()
		p.wantRunning("blog", p.other)
		for _, v := range p.sources {
			if _, err := p.h.client.BackUp(t.Context(), "blog", v.Name, api.BackUp{Action: api.BackUpNow}, nil); err != nil {
				t.Fatal(err)
			}
		}
		p.other.stopAgent()
		passTime(time.Minute)
		p.h.propose(command.RemoveNode{By: control.Platform(), ID: p.other.agent.node.ID, Force: true})
		for _, v := range p.sources {
			var said string
			in := api.CopyVolume{Action: api.CopyRestore, InPlace: true}
			_, err := p.h.client.CopyVolume(t.Context(), "blog", v.Name, in, func(p api.Progress) { said += p.Text + "\n" })
			if err != nil || strings.Contains(said, "paas volumes restore more --in-place -a blog") != (v.Name == "data") {
				t.Fatalf("the restore of %s returns %v after:\n%s", v.Name, err, said)
			}
		}
		p.wantRunning("blog", p.h)
	})
}

func TestAMoveAndACloneShowTheRemainingTime(t *testing.T) {
	for action, want := range map[string]string{api.CopyMove: " of 640 KiB, ", api.CopyClone: " of 320 KiB, "} {
		runInBubble(t, action, func(t *testing.T) {
			p := withTwoVolumes(t)
			p.write(strings.Repeat("x", 320<<10-len(" of data")))
			p.proceed()
			p.h.agent.disk.with(func() { p.h.agent.disk.pace = time.Second })
			var shown string
			in := api.CopyVolume{Action: action, Name: "copy", Node: string(p.other.agent.node.ID)}
			p.h.must(errorOf(p.h.client.CopyVolume(t.Context(), "blog", "data", in, func(p api.Progress) { shown += p.Text + "\n" })))
			if !strings.Contains(shown, want) || !strings.Contains(shown, "s left") {
				t.Error(shown)
			}
		})
	}
}

func TestAMoveThatLosesItsSourceInTheFinalPassKeepsAllData(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		p := withTwoVolumes(t).start(cluster.CopyStopping)
		p.write(strings.Repeat("last", 80<<10))
		p.h.agent.disk.with(func() { p.h.agent.disk.pace = time.Second })
		p.proceed()
		p.awaitPhase(cluster.CopyWriting)
		passTime(3 * time.Second)
		p.h.stopAgent()
		if <-p.result == nil {
			t.Fatal("the move has succeeded with a part of the data")
		}
		p.h.startAgent()
		p.awaitEnd("the move of volumes data and more was rolled back")
		p.wantRunning("blog", p.h)
	})
}
