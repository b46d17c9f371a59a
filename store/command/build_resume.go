package command

import (
	"fmt"
	"slices"

	"paas/cluster"
)

// PlaceBuild records the node on which a running build works for one architecture.
type PlaceBuild struct {
	By
	ID      cluster.BuildID
	Builder cluster.Builder
}

func (c PlaceBuild) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Build(c.ID)
	switch {
	case err != nil:
		return Outcome{}, err
	case found.State.Ended():
		return Outcome{}, buildEnded(found)
	case slices.Contains(found.Builders, c.Builder):
		return Outcome{}, errUnchanged
	}
	b := *found
	others := slices.DeleteFunc(slices.Clone(b.Builders), func(x cluster.Builder) bool { return x.Arch == c.Builder.Arch })
	b.Builders = append(others, c.Builder)
	d.PutBuild(b)
	return Outcome{}, nil
}

// ResumeBuild hands a resumable build to the server Node. A build that has succeeded without a release runs again,
// because only its former leader had the result. Its test app is destroyed, so that the tests get empty databases.
type ResumeBuild struct {
	By
	ID   cluster.BuildID
	Node cluster.NodeID
}

func (c ResumeBuild) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Build(c.ID)
	if err != nil {
		return Outcome{}, err
	}
	if !found.Resumable {
		return Outcome{}, buildEnded(found)
	}
	if _, err := liveApp(d, found.App); err != nil {
		return Outcome{}, err
	}
	b := cluster.Build{ID: c.ID, App: found.App, State: cluster.BuildRunning, Commit: found.Commit, CreatedAt: found.CreatedAt,
		CreatedBy: found.CreatedBy, Node: c.Node, Builders: found.Builders, Resumable: true, Resumes: found.Resumes + 1,
		Request: found.Request}
	d.PutBuild(b)
	c.event(d, cluster.Event{Action: "build.resumed", App: b.App, Target: string(b.ID),
		Text: fmt.Sprintf("build %s resumed after a leader change", b.ID)})
	destroyChildren(c.By, d, b.App, func(child *cluster.Child) bool { return child.Build == b.ID })
	return Outcome{Build: b.ID}, nil
}

// CloseBuild drops the request of a build that has succeeded but gets no release, so that no leader resumes it.
type CloseBuild struct {
	By
	ID cluster.BuildID
}

func (c CloseBuild) apply(d *cluster.Draft) (Outcome, error) {
	if !closeBuild(d, c.ID, "") {
		return Outcome{}, errUnchanged
	}
	return Outcome{}, nil
}

// closeBuild reports whether the build had ended and was still resumable.
func closeBuild(d *cluster.Draft, id cluster.BuildID, deployment cluster.DeploymentID) bool {
	found, err := d.State().Build(id)
	if err != nil || !found.Resumable || !found.State.Ended() {
		return false
	}
	b := *found
	b.Resumable, b.Request, b.Deployment = false, nil, deployment
	d.PutBuild(b)
	return true
}

func buildEnded(b *cluster.Build) error {
	return cluster.Conflict("build_ended", "build %s has already finished", b.ID).Because("its state is %s", b.State)
}

func buildReleased(b *cluster.Build) error {
	return cluster.Conflict("build_ended", "build %s has already been released", b.ID).
		WithFix("see its rollout", "paas deployments -a %s", b.App)
}
