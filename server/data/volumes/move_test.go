package volumes

import (
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/datatest"
	"paas/store/command"
)

// move is a move of the volumes data and more to node b, which a test takes from phase to phase.
type move struct {
	*world
	*datatest.Request
	sources []*cluster.Volume
}

func movePhases() []cluster.CopyPhase {
	return []cluster.CopyPhase{cluster.CopyPrecopying, cluster.CopyStopping, cluster.CopyWriting}
}

func moveToB() api.CopyVolume {
	return api.CopyVolume{Action: api.CopyMove, Name: "data-old", Node: "b"}
}

func prepareMove(w *world) *move {
	more := w.addVolume("more")
	m := &move{world: w, sources: []*cluster.Volume{w.volume("data"), more}}
	m.write("first")
	return m
}

// start begins the move, and returns when it is held in phase.
func (m *move) start(phase cluster.CopyPhase) *move {
	m.T.Helper()
	m.A.SetFaults(datatest.Faults{SlowFirstPass: phase == cluster.CopyPrecopying, NoStop: phase == cluster.CopyStopping})
	m.B.SetFaults(datatest.Faults{SlowWrites: phase == cluster.CopyWriting})
	m.Request = m.startCopy(moveToB())
	m.wantPhase(phase)
	return m
}

func (m *move) wantPhase(want cluster.CopyPhase) {
	m.T.Helper()
	if got := m.volume("data-old").Copy.Phase; got != want {
		m.T.Fatalf("the move is %s, want %s", got, want)
	}
}

func (m *move) write(text string) {
	for _, v := range m.sources {
		m.A.Write(v.ID, text+" of "+string(v.Name))
	}
}

// wantServing waits for the end of the move, and checks that app runs on a node with the last writes to all volumes.
func (m *move) wantServing(app cluster.AppName, on *datatest.Node, text string) {
	m.T.Helper()
	m.awaitCopies()
	for _, source := range m.sources {
		m.Await("a replica serves with "+string(source.Name), func(st *cluster.State) bool { return serves(st, app, source.Name) })
		v := m.VolumeOf(app, source.Name)
		if got, want := on.Read(v.ID), text+" of "+string(v.Name); got != want {
			m.T.Errorf("volume %s has %.40q on node %s, want %.40q", v.Name, got, on.Name, want)
		}
	}
}

func TestAMoveCopiesWhileTheAppRunsAndKeepsItsLastWrites(t *testing.T) {
	for _, phase := range movePhases()[:2] {
		inWorld(t, string(phase), func(w *world) {
			m := prepareMove(w).start(phase)
			if stopped := w.App("blog").Stops("web"); stopped != (phase == cluster.CopyStopping) {
				w.T.Errorf("web is stopped: %t", stopped)
			}
			if got := w.volume("data-old").Operation(); got != "the move of volumes data and more" {
				w.T.Errorf("the operation is %q", got)
			}
			m.write("last")
			w.ClearFaults()
			w.Must(m.Wait())
			m.wantServing("blog", w.B, "last")
			w.wantVolumes("data@b=last of data", "more@b=last of more", "data-old@a=last of data", "more-old@a=last of more")
		})
	}
}

func TestANewLeaderFinishesAMoveFromEachPhase(t *testing.T) {
	for _, phase := range movePhases() {
		inWorld(t, string(phase), func(w *world) {
			m := prepareMove(w).start(phase)
			w.changeLeader()
			w.A.SetFaults(datatest.Faults{SlowFirstPass: true})
			w.WantError(m.Wait(), cluster.KindUnavailable, "continues in the background")
			datatest.Pass(3 * time.Second)
			m.wantPhase(cluster.CopyPrecopying)
			w.awaitInUse("data")
			m.write("last")
			w.ClearFaults()
			m.wantServing("blog", w.B, "last")
		})
	}
}

func TestAMoveIsRolledBackAsAWholeFromEachPhase(t *testing.T) {
	destroy := func(name cluster.VolumeName) func(*move) {
		return func(m *move) { m.Propose(command.DestroyVolume{By: control.Platform(), App: "blog", Name: name}) }
	}
	for name, fault := range map[string]func(*move){
		"interrupted":             func(m *move) { m.Interrupt() },
		"first target destroyed":  destroy("data-old"),
		"second target destroyed": destroy("more-old"),
		"volume attached": func(m *move) {
			m.create("third")
			m.attach("third")
		},
		"destination lost": func(m *move) {
			m.B.Disconnect()
			datatest.Pass(5 * time.Second)
			if m.App("blog").Stops("web") {
				m.T.Error("web stays stopped while the move waits for its destination")
			}
		},
		"source lost": func(m *move) {
			m.A.Disconnect()
			datatest.Pass(3 * time.Minute)
			m.A.Connect()
		},
	} {
		for _, phase := range movePhases() {
			if name == "source lost" && phase == cluster.CopyWriting {
				continue // it has sent everything by then; see TestAMoveThatLosesItsSourceInTheFinalPassKeepsAllData
			}
			inWorld(t, name+" while "+string(phase), func(w *world) {
				m := prepareMove(w).start(phase)
				fault(m)
				m.wantRollback("first")
			})
		}
	}
}

func (m *move) wantRollback(text string) {
	m.T.Helper()
	if m.Wait() == nil {
		m.T.Error("the move has succeeded")
	}
	m.AwaitEvent("the move of volumes data and more was rolled back")
	m.ClearFaults()
	m.wantServing("blog", m.A, text)
	for v := range m.Store.State().Volumes() {
		if v.Node == m.B.ID && !v.Destroyed {
			m.T.Errorf("the partial copy %s is left", v.Name)
		}
	}
}

func TestAMoveThatLosesItsSourceInTheFinalPassKeepsAllData(t *testing.T) {
	withWorld(t, func(w *world) {
		m, large := prepareMove(w).start(cluster.CopyStopping), strings.Repeat("last", 80<<10)
		m.write(large)
		w.A.SetFaults(datatest.Faults{Pace: time.Second})
		datatest.Pass(3 * time.Second)
		m.wantPhase(cluster.CopyWriting)
		w.A.Disconnect()
		datatest.Pass(3 * time.Minute)
		w.A.Connect()
		m.wantRollback(large)
	})
}

func TestAMoveFollowsARename(t *testing.T) {
	for _, phase := range movePhases()[:2] {
		inWorld(t, string(phase), func(w *world) {
			m := prepareMove(w).start(phase)
			w.Propose(command.RenameApp{By: control.Platform(), Name: "blog", To: "diary"})
			w.ClearFaults()
			m.wantServing("diary", w.B, "first")
		})
	}
}

func TestAMoveWaitsForADeployment(t *testing.T) {
	withWorld(t, func(w *world) {
		m := prepareMove(w).start(cluster.CopyPrecopying)
		w.Release("blog")
		w.A.SetFaults(datatest.Faults{NoStart: true})
		datatest.Pass(5 * time.Second)
		m.wantPhase(cluster.CopyPrecopying)
		m.write("last")
		w.ClearFaults()
		m.wantServing("blog", w.B, "last")
		if got := w.App("blog").Current; got != 2 {
			w.T.Errorf("blog runs %s, want the new release", got)
		}
	})
}

func TestAMoveTakesAlongAVolumeThatWasNeverUsed(t *testing.T) {
	start := func(w *world) *move {
		m := prepareMove(w)
		w.Propose(command.Stop{By: control.Platform(), App: "blog"})
		w.create("third")
		w.attach("third")
		return m.start(cluster.CopyPrecopying)
	}
	inWorld(t, "it stays unused", func(w *world) {
		m := start(w)
		w.ClearFaults()
		w.Must(m.Wait())
		if got := w.volume("third").Node; got != w.B.ID {
			w.T.Errorf("it is on node %s", got)
		}
		if w.volume("third").Written {
			w.T.Error("it counts as written")
		}
		if !w.App("blog").Stops("web") {
			w.T.Error("the move has started a process that the user had stopped")
		}
	})
	inWorld(t, "it is first used during the move", func(w *world) {
		m := start(w)
		w.Propose(command.Stop{By: control.Platform(), App: "blog", Start: true})
		m.sources = append(m.sources, w.awaitInUse("third"))
		m.write("last")
		w.ClearFaults()
		m.wantServing("blog", w.B, "last")
	})
}

func TestAMoveToAnOlderNodeStopsTheAppFirst(t *testing.T) {
	withWorld(t, func(w *world) {
		w.B.Disconnect()
		w.B.Level = cluster.LevelLiveMoves - 1
		w.B.Connect()
		m := prepareMove(w).start(cluster.CopyStopping)
		if w.Read(w.volume("data-old")) != "" {
			w.T.Error("the copy has begun while the replica runs")
		}
		m.write("last")
		w.ClearFaults()
		m.wantServing("blog", w.B, "last")
	})
}

func TestAMoveNeedsDiskSpaceForAllItsVolumes(t *testing.T) {
	withWorld(t, func(w *world) {
		prepareMove(w).write(strings.Repeat("x", 1000))
		w.LeaveFree(1500)
		w.WantRefusal(func() error { return datatest.ErrorOf(w.copyData(moveToB())) }, cluster.KindConflict, "of disk space for volumes data and more")
		w.LeaveFree(2100)
		w.mustCopyData(moveToB())
	})
}

func TestAMoveToAnOfferedDiskStaysOnItsNode(t *testing.T) {
	withWorld(t, func(w *world) {
		w.A.Offer("/mnt/big")
		w.mustCopyData(api.CopyVolume{Action: api.CopyMove, Name: "data-old", Disk: "/mnt/big"})
		w.wantVolumes("data@a=old", "data-old@a=old")
		if got := w.volume("data").Location.Disk; got != "/mnt/big" {
			w.T.Errorf("the volume is on disk %q", got)
		}
	})
}

func TestAMoveEndsWhenTheAppServesAgainOrNamesWhatIsPending(t *testing.T) {
	for name, starts := range map[string]bool{"slow": true, "stuck": false} {
		inWorld(t, name, func(w *world) {
			w.B.SetFaults(datatest.Faults{NoStart: true})
			if starts {
				time.AfterFunc(time.Minute, w.ClearFaults)
			}
			output := w.mustCopyData(moveToB())
			w.WantText(output, "volume data is now on b")
			if got := serves(w.Store.State(), "blog", "data"); got != starts {
				w.T.Errorf("the replica serves at the end of the move: %t", got)
			}
			if warned := strings.Contains(output, "does not serve yet"); warned == starts {
				w.T.Errorf("the move warns: %t\n%s", warned, output)
			}
		})
	}
}

func TestAMoveAndACloneShowTheRemainingTime(t *testing.T) {
	for action, want := range map[string]string{api.CopyMove: " of 640 KiB, ", api.CopyClone: " of 320 KiB, "} {
		inWorld(t, action, func(w *world) {
			prepareMove(w).write(strings.Repeat("x", 320<<10-len(" of data")))
			w.A.SetFaults(datatest.Faults{Pace: time.Second})
			output := w.mustCopyData(toB(action))
			w.WantText(output, want)
			w.WantText(output, "s left")
		})
	}
}
