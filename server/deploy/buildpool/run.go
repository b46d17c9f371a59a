package buildpool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/builder"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/store/command"
)

const (
	// maxLosses limits the nodes that are lost while they run one build, in case the build is the cause.
	maxLosses = 3
	// nodeWait is how long a build waits while none of its nodes works, as during a restart of the only one.
	nodeWait = time.Minute
	// retryPause is the time after which a node that has failed is tried again, if there is no other.
	retryPause = 10 * time.Second
)

// run is the part of a job for one architecture.
type run struct {
	*Pool
	job     Job
	request builder.Request
	arch    string // "" is any
	further bool   // it is not the job's first architecture

	failedAt    map[cluster.NodeID]time.Time
	lastFailure string
	stuckSince  time.Time // when only failed nodes were left
}

// nodeError is a failure of a node rather than of the build.
type nodeError struct {
	err     error
	started bool // the node had begun to build
}

func (e *nodeError) Error() string { return control.FailureText(e.err) }

// build waits for a node and builds there, and repeats both if the node fails.
func (r *run) build(ctx context.Context) (*builder.Result, error) {
	queued := r.queued(r.Store.State())
	t := r.queue.join(r.job.ID, queued)
	defer r.queue.leave(t)
	r.failedAt = map[cluster.NodeID]time.Time{}
	node, attempt := queued.Node, r.rejoin
	for losses := 0; ; node = "" {
		if node == "" {
			var err error
			began := time.Now()
			node, err = r.place(ctx, t)
			if r.job.Waited != nil && !r.further {
				r.job.Waited(time.Since(began))
			}
			if err != nil {
				return nil, err
			}
			attempt = r.buildOn
		}
		result, err := attempt(ctx, node)
		failure, ofNode := errors.AsType[*nodeError](err)
		if err != nil && ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		r.queue.vacate(t)
		if errors.Is(err, errNotRunning) {
			continue
		} else if !ofNode {
			return result, err
		}
		r.failedAt[node] = time.Now()
		r.lastFailure = fmt.Sprintf("node %s failed: %s", control.NodeName(r.Store.State(), node), failure)
		if failure.started {
			losses, r.stuckSince = losses+1, time.Time{}
		}
		if losses == maxLosses {
			return nil, cluster.Errorf(cluster.KindUnavailable, "build_nodes", "the build was interrupted %d times", losses).
				Because("%s", r.lastFailure).WithFix("check the memory and disks of the build nodes", "paas nodes")
		}
		r.request.Warn(cluster.Fix{Text: r.lastFailure + "; the build starts again"})
	}
}

// queued describes r to the scheduler. It already has a node if an earlier leader has placed it.
func (r *run) queued(st *cluster.State) scheduler.QueuedBuild {
	app := r.job.App
	root := cmp.Or(st.RootOf(app), app)
	b := scheduler.QueuedBuild{Owner: string(root.Name), Review: st.Temporary(app)}
	if p := st.ProjectOf(app); p != nil {
		b.Owner = "project " + string(cmp.Or(p.Parent, p.Name))
	}
	// A review app shares the layers without secrets with its parent.
	for _, name := range slices.Compact([]cluster.AppName{app.Name, root.Name}) {
		for _, earlier := range slices.Backward(slices.Collect(st.Builds(name))) {
			for _, x := range earlier.Builders {
				b.Cached = append(b.Cached, x.Node)
				if earlier.ID == r.job.ID && earlier.Resumes > 0 && x.Arch == r.arch {
					b.Node = x.Node
				}
			}
		}
	}
	return b
}

// place waits for a slot, and records its node.
func (r *run) place(ctx context.Context, t *ticket) (cluster.NodeID, error) {
	for toldOfBuilds, toldOfNodes := false, false; ; {
		nodes, err := r.candidates(r.Store.State())
		if err != nil {
			return "", err
		}
		if node := r.queue.request(t, nodes); node != "" {
			return node, r.record(ctx, node)
		}
		switch {
		case len(nodes) == 0 && !toldOfNodes:
			r.request.Step("Waiting for a build node")
		case len(nodes) > 0 && !toldOfBuilds:
			r.request.Step(waitText(r.queue.load(t)))
		}
		toldOfBuilds, toldOfNodes = len(nodes) > 0, len(nodes) == 0
		select {
		case <-t.placed:
		case <-time.After(time.Second): // nodes and their labels may have changed
		case <-ctx.Done():
			return "", context.Cause(ctx)
		}
	}
}

// waitText names no apps, because the user may have no role in them.
func waitText(running, waiting int) string {
	text := fmt.Sprintf("Waiting for another build to finish: %d running", running)
	if waiting > 0 {
		text += fmt.Sprintf(", %d more queued", waiting)
	}
	return text
}

// candidates returns the nodes for r. There may be none while it is worth waiting for one.
func (r *run) candidates(st *cluster.State) ([]cluster.NodeID, error) {
	nodes := func(usable func(*cluster.Node) bool) []cluster.NodeID {
		return scheduler.BuildNodes(st, r.Self, r.arch, usable)
	}
	if fresh := nodes(func(n *cluster.Node) bool { return r.healthy(n) && r.failedAt[n.ID].IsZero() }); len(fresh) > 0 {
		r.stuckSince = time.Time{}
		return fresh, nil
	}
	if r.stuckSince.IsZero() {
		r.stuckSince = time.Now()
	}
	kind := strings.TrimSpace(r.arch + " node")
	if len(nodes(anyNode)) == 0 {
		return nil, cluster.Errorf(cluster.KindUnplaceable, "build_nodes", "no %s can run the build", kind).
			Because("each one has the label builds=off, is cordoned, or needs an upgrade").
			WithFixes(cluster.NewFix("choose a node", "paas nodes label NODE builds=on"),
				cluster.NewFix("or reopen one", "paas nodes uncordon NODE"))
	}
	deadline := r.stuckSince.Add(nodeWait)
	again := nodes(func(n *cluster.Node) bool {
		return r.healthy(n) && time.Since(r.failedAt[n.ID]) >= retryPause && r.failedAt[n.ID].Add(retryPause).Before(deadline)
	})
	if r.further || len(again) == 0 && time.Now().After(deadline) {
		return nil, cluster.Errorf(cluster.KindUnavailable, "build_nodes", "no %s can run the build", kind).
			Because("%s", cmp.Or(r.lastFailure, "the nodes that allow builds are down, or their disks are full")).
			WithFix("check them, and deploy again", "paas nodes")
	}
	return again, nil
}

func anyNode(*cluster.Node) bool { return true }

// healthy is always true for this server, which checks its own disk before it accepts a source.
func (p *Pool) healthy(n *cluster.Node) bool {
	return n.ID == p.Self || n.State == cluster.NodeUp && n.Restart == nil && p.config.CheckRoom(n.ID, n.Name) == nil
}

// record names the node of r in its output and in the state. A single node needs neither.
func (r *run) record(ctx context.Context, node cluster.NodeID) error {
	st := r.Store.State()
	if st.NodeCount() < 2 || !st.Supports(cluster.LevelBuildNodes) {
		return nil
	}
	name := control.NodeName(st, node)
	r.request.Step("Building on node " + name)
	if b, _ := st.Build(r.job.ID); b == nil { // a dry run
		return nil
	}
	_, err := r.Store.Propose(ctx, command.PlaceBuild{By: control.Platform(), ID: r.job.ID,
		Builder: cluster.Builder{Arch: r.arch, Node: node, Name: name}})
	return err
}

// buildHere builds on this server, without a copy of the source.
func (r *run) buildHere(ctx context.Context) (*builder.Result, error) {
	result, err := r.config.Images.Build(ctx, r.requestFor(r.Self))
	if err != nil {
		return nil, err
	}
	r.accept(result, r.Self)
	return result, nil
}

// requestFor leaves the test image in the engine of a node that can run the tests.
func (r *run) requestFor(node cluster.NodeID) builder.Request {
	req := r.request
	if req.Test != nil {
		req.Test = &builder.TestRequest{Local: scheduler.TestOnNode(r.Store.State(), node) != nil}
	}
	return req
}

// accept announces the images of a result, and sets the constraints of its test step.
func (r *run) accept(result *builder.Result, builtOn cluster.NodeID) {
	for _, image := range append([]cluster.Image{result.Image}, result.Variants...) {
		r.job.Built(image)
	}
	st, test := r.Store.State(), result.Test
	if test == nil {
		return
	}
	if test.Image.Repository != "" {
		r.job.Built(test.Image)
		test.Process.Constraints = scheduler.TestOnAnyNode(st, builtOn, test.Image.Arch)
	} else if test.Process.Constraints = scheduler.TestOnNode(st, builtOn); test.Process.Constraints == nil {
		test.Process.Constraints = []cluster.Constraint{{Key: "name", Value: control.NodeName(st, builtOn)}} // no other has the image
	}
}
