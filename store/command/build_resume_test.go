package command

import (
	"testing"

	"paas/cluster"
)

func (g *commands) drawResumableBuild() Command {
	id := cluster.BuildID(g.id("b"))
	return pick[Command](g.t, "resumable build", StartBuild{By: g.by(), App: g.app()},
		StartBuild{By: g.by(), App: g.app(), Resumable: true, Request: &cluster.BuildRequest{Source: "s", Data: sealed("d")}},
		PlaceBuild{By: g.by(), ID: id, Builder: cluster.Builder{Node: nodeA}}, ResumeBuild{By: g.by(), ID: id}, CloseBuild{By: g.by(), ID: id})
}

func TestABuildIsResumableUntilItsRequestHasAResult(t *testing.T) {
	for name, end := range map[string]func(cluster.BuildID) Command{
		"released": func(id cluster.BuildID) Command { c := release(9); c.Build = id; return c },
		"closed":   func(id cluster.BuildID) Command { return CloseBuild{By: by(9), ID: id} },
		"cancelled": func(id cluster.BuildID) Command {
			return FinishBuild{By: by(9), ID: id, State: cluster.BuildCancelled, Rejected: true}
		},
		"rejected": func(id cluster.BuildID) Command {
			return FinishBuild{By: by(9), ID: id, State: cluster.BuildFailed, Rejected: true}
		},
	} {
		r := withApp(t)
		request := &cluster.BuildRequest{Source: "s", Data: sealed("d")}
		id := r.must(StartBuild{By: by(2), App: "blog", Resumable: true, Request: request}).Build
		place := func(arch string, node cluster.NodeID) Command {
			return PlaceBuild{By: by(3), ID: id, Builder: cluster.Builder{Arch: arch, Node: node}}
		}
		r.must(place("amd64", "a"), place("arm64", "b"), place("amd64", "c"))
		r.same(place("amd64", "c"))
		r.same(CloseBuild{By: by(3), ID: id})
		succeed := FinishBuild{By: by(4), ID: id, State: cluster.BuildSucceeded, Image: testImage}
		out := r.must(succeed, ResumeBuild{By: by(5), ID: id, Node: nodeA}, succeed, end(id))
		b, _ := r.state.Build(id)
		if !b.Settled() || b.Request != nil || b.Resumes != 1 || b.Node != nodeA || len(b.Builders) != 2 || b.Deployment != out.Deployment {
			t.Errorf("%s: the build is %+v", name, b)
		}
		if name != "cancelled" {
			r.refuse(FinishBuild{By: by(10), ID: id, State: cluster.BuildCancelled, Rejected: true}, cluster.KindConflict, "build_ended")
		}
		r.refuse(ResumeBuild{By: by(10), ID: id}, cluster.KindConflict, "build_ended")
		r.refuse(place("amd64", "a"), cluster.KindConflict, "build_ended")
	}
}

func TestAReleasedBuildIsNeitherReleasedAgainNorRejected(t *testing.T) {
	r, c := withApp(t), release(4)
	c.Build = r.must(StartBuild{By: by(2), App: "blog", Resumable: true, Request: &cluster.BuildRequest{Source: "s", Data: sealed("d")}}).Build
	out := r.must(FinishBuild{By: by(3), ID: c.Build, State: cluster.BuildSucceeded, Image: testImage}, c)
	r.succeed(out)
	r.refuse(c, cluster.KindConflict, "build_ended")
	r.refuse(FinishBuild{By: by(6), ID: c.Build, State: cluster.BuildFailed, Rejected: true}, cluster.KindConflict, "build_ended")
}
