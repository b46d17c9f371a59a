package command

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// releaseWith creates a release of blog with the given mounts, each written as VOLUME:PATH.
func (r *replica) releaseWith(t cluster.ProcessType, mounts ...string) Outcome {
	r.tb.Helper()
	c := CreateRelease{By: by(5), App: "blog", Description: "Apply", Image: testImage, Processes: processes(t),
		Declaration: &cluster.Declaration{Processes: processes(t)}, Mounts: &cluster.MountSet{}}
	for _, m := range mounts {
		name, path, _ := strings.Cut(m, ":")
		c.Mounts.All = append(c.Mounts.All, cluster.ServiceMount{Volume: r.volume(cluster.VolumeName(name)).ID, Process: t, Path: path})
	}
	return r.must(c)
}

func (r *replica) succeed(out Outcome) { r.end(5, out.Deployment, cluster.DeploymentSucceeded) }

func (r *replica) wantMounts(t cluster.ProcessType, want string) {
	r.tb.Helper()
	var got []string
	for _, m := range r.state.MountsOf("blog", t) {
		got = append(got, fmt.Sprint(m.Volume.Name, ":", m.Path))
	}
	slices.Sort(got)
	if strings.Join(got, " ") != want {
		r.tb.Errorf("%s mounts %v, want %s", t, got, want)
	}
}

// withMember has blog in a project, with data at /data in v2, and the unattached volume more.
func withMember(t *testing.T) *replica {
	r := withGuest(t)
	r.must(CreateVolume{By: by(4), App: "blog", Name: "more"})
	r.succeed(r.releaseWith("web", "data:/data"))
	return r
}

func TestRollbackMountsTheCurrentData(t *testing.T) {
	back := Rollback{By: by(8), App: "blog", To: 2}
	for name, c := range map[string]struct {
		change []Command
		want   string
	}{
		"moved": {[]Command{BeginMove{By: by(6), App: "blog", Name: "data", To: "data-old", Node: nodeB},
			FinishVolume{By: by(7), App: "blog", Name: "data-old", Replaces: "data"}}, "data:/data more:/more"},
		"replaced by command": {[]Command{DetachVolume{By: by(6), App: "blog", Name: "data"},
			CreateVolume{By: by(6), App: "blog", Name: "backup"},
			AttachVolume{By: by(7), App: "blog", Name: "backup", Process: "web", Path: "/data"}}, "backup:/data more:/more"},
	} {
		t.Run(name, func(t *testing.T) {
			r := withMember(t)
			r.succeed(r.releaseWith("web", "data:/data", "more:/more"))
			r.must(append(c.change, back)...)
			r.wantMounts("web", c.want)
		})
	}
}

func TestRollbackIsRefusedIfItsVolumeIsGoneOrTaken(t *testing.T) {
	for _, change := range []Command{DestroyVolume{By: by(6), App: "blog", Name: "data"}, lend(6)} {
		r := withMember(t)
		r.succeed(r.releaseWith("web"))
		r.must(change)
		r.refuse(Rollback{By: by(8), App: "blog"}, cluster.KindConflict, "volume_attach")
	}
}

func TestRetryKeepsVolumesThatWereAddedSince(t *testing.T) {
	r := withMember(t)
	r.end(5, r.releaseWith("web", "data:/new").Deployment, cluster.DeploymentFailed)
	r.succeed(r.releaseWith("web", "data:/data", "more:/more"))
	r.must(Rollback{By: by(8), App: "blog", To: 3, Again: true})
	r.wantMounts("web", "data:/new more:/more")
}

func TestRollbackMovesAVolumeAttachedByCommandToItsProcessType(t *testing.T) {
	r := withGuest(t)
	r.succeed(r.releaseWith("main"))
	r.succeed(r.releaseWith("web"))
	r.must(attach(6), Rollback{By: by(8), App: "blog"})
	r.wantMounts("main", "data:/data")
	r.wantMounts("web", "")
}

func TestNoReplicaStartsWithTheMountsOfAnotherRelease(t *testing.T) {
	r := withMember(t)
	r.releaseWith("web", "data:/new")
	old := putWeb(6, 1, nodeA)
	old.Plan.Place[0].Release = 2
	r.same(old)
}

func TestAFailedReleaseRestoresTheVolumeOfAScaledService(t *testing.T) {
	r := withMember(t)
	out := r.releaseWith("web")
	r.must(ArrangeService{By: by(6), App: "blog", Quantities: map[cluster.ProcessType]int{"web": 3}})
	r.end(7, out.Deployment, cluster.DeploymentFailed)
	r.wantMounts("web", "data:/data")
	if r.app("blog").Quantity("web") != 1 {
		t.Errorf("web has %d replicas", r.app("blog").Quantity("web"))
	}
}

func TestAnAppDoesNotStartUntilItsVolumeIsAttachedAgain(t *testing.T) {
	r := withMember(t)
	out := r.releaseWith("web")
	r.must(SetAutoscale{By: by(6), App: "blog", Of: "web", Policy: &cluster.Autoscale{Min: 1, Max: 3, CPUPercent: 70}})
	r.end(7, out.Deployment, cluster.DeploymentFailed)
	start := Stop{By: by(8), App: "blog", Start: true}
	r.refuse(start, cluster.KindConflict, "volume_attach")
	r.must(SetAutoscale{By: by(9), App: "blog", Of: "web"}, start)
	r.wantMounts("web", "data:/data")
}
