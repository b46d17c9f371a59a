package buildpool

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"paas/api/mesh"
	"paas/builder"
	"paas/builder/source"
	"paas/builder/worker"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
)

const (
	// reconnectTime is how long a node that is not down may be unreachable before its build is repeated.
	reconnectTime = 30 * time.Second
	// removeTime limits the request that ends a build on its node, which otherwise ends after worker.UnattendedTime.
	removeTime = 2 * time.Second
)

// errNotRunning means that the node of an earlier leader no longer has the build, or had it with other inputs.
var errNotRunning = errors.New("the build is not running")

// attempt is a run on the worker of one node.
type attempt struct {
	*run
	node   cluster.NodeID
	worker worker.Node
	order  worker.Order
	source worker.Archive
	id     string
}

func (r *run) newAttempt(ctx context.Context, node cluster.NodeID) (a *attempt, err error) {
	a = &attempt{run: r, node: node, worker: r.workerOf(node), order: r.orderFor(node)}
	if a.source, err = r.job.Source.Archive(ctx); err != nil {
		return nil, err
	}
	a.id, err = r.idOf(a.order, a.source)
	return a, err
}

// buildOn runs the build on a node.
func (r *run) buildOn(ctx context.Context, node cluster.NodeID) (*builder.Result, error) {
	if node == r.Self && r.job.HandedOver == nil {
		return r.buildHere(ctx)
	}
	a, err := r.newAttempt(ctx, node)
	if err != nil {
		return nil, err
	}
	defer a.remove(ctx)
	if err = a.start(ctx); err != nil && wait.Sleep(ctx, time.Second) == nil { // an idle connection may have been closed
		err = a.start(ctx)
	}
	if err != nil {
		return nil, &nodeError{err: err}
	}
	return a.finish(ctx)
}

func (a *attempt) start(ctx context.Context) error {
	file, err := os.Open(a.source.Path)
	if err != nil {
		return err
	}
	defer file.Close()
	return a.worker.Start(ctx, a.id, a.order, file)
}

// rejoin follows the build that an earlier leader has started on a node.
func (r *run) rejoin(ctx context.Context, node cluster.NodeID) (*builder.Result, error) {
	a, err := r.newAttempt(ctx, node)
	if err != nil {
		return nil, err
	}
	defer a.remove(ctx)
	r.request.Step("Reconnecting to the build on node " + control.NodeName(r.Store.State(), node))
	result, err := a.finish(ctx)
	if e, ok := errors.AsType[*nodeError](err); ok && errors.Is(e.err, worker.ErrUnknown) {
		a.id = string(r.job.ID) // so that remove also ends a build of other inputs
		return nil, errNotRunning
	}
	return result, err
}

func (a *attempt) remove(ctx context.Context) {
	if a.job.HandedOver != nil && a.job.HandedOver() {
		return
	}
	a.removeFrom(context.WithoutCancel(ctx), a.node, a.id)
}

// Abandon ends what an earlier leader has started for a build on its nodes, whose slots the queue counts as free.
func (p *Pool) Abandon(ctx context.Context, b *cluster.Build) {
	for _, x := range b.Builders {
		p.removeFrom(ctx, x.Node, string(b.ID))
	}
}

func (p *Pool) removeFrom(ctx context.Context, node cluster.NodeID, id string) {
	ctx, cancel := context.WithTimeout(ctx, removeTime)
	defer cancel()
	_ = p.workerOf(node).Remove(ctx, id) // see removeTime
}

func (p *Pool) workerOf(node cluster.NodeID) worker.Node {
	if node == p.Self {
		return p.worker
	}
	return worker.Client{Transport: p.config.Transport, Node: node}
}

// finish follows the build to its end, and copies its images.
func (a *attempt) finish(ctx context.Context) (*builder.Result, error) {
	end, err := a.follow(ctx)
	switch e := end.Error; {
	case err != nil:
		return nil, &nodeError{err, true}
	case e != nil && a.node != a.Self && e.Kind == cluster.KindUnavailable: // its Docker
		return nil, &nodeError{e, true}
	case e != nil && e.Kind == cluster.KindInternal: // its text is for the server's log
		return nil, fmt.Errorf("build on node %s: %s", a.node, e.Error())
	case e != nil:
		return nil, e
	case end.Result == nil:
		return nil, &nodeError{errors.New("it sent no result"), true}
	}
	result := *end.Result // this server's worker keeps the original for the next leader
	result.Variants, result.Phases, result.Env = nil, cluster.CloneConfig(result.Phases), cluster.CloneConfig(result.Env)
	if result.Test != nil {
		result.Test = new(*result.Test)
	}
	if err := a.importImages(ctx, &result); source.OutOfSpace(err) {
		return nil, source.DiskFull("cannot store the image", err)
	} else if err != nil {
		return nil, &nodeError{err, true}
	}
	a.accept(&result, a.node)
	return &result, nil
}

// follow passes on the events of the build, and reconnects until it ends or its node is lost.
func (a *attempt) follow(ctx context.Context) (end worker.End, err error) {
	for position, heard := 0, time.Now(); ; {
		err := a.worker.Follow(ctx, a.id, position, func(e worker.Event) error {
			heard = time.Now()
			if e.Pulse {
				return nil
			}
			if e.End != nil {
				end = *e.End
			} else if err := a.handle(ctx, e, position); err != nil {
				return err
			}
			position++
			return nil
		})
		if err == nil || errors.Is(err, worker.ErrUnknown) {
			return end, err
		}
		if n, _ := a.Store.State().Node(a.node); n == nil || n.State == cluster.NodeDown {
			return end, errors.New("it is down")
		}
		if time.Since(heard) > reconnectTime || wait.Sleep(ctx, time.Second) != nil {
			return end, err
		}
	}
}

func (a *attempt) handle(ctx context.Context, e worker.Event, position int) error {
	switch {
	case e.Question != nil:
		login, err := a.answer(ctx, *e.Question)
		if ctx.Err() != nil { // the next leader answers
			return context.Cause(ctx)
		}
		return a.worker.Answer(ctx, a.id, worker.Answer{Position: position, Login: login, Error: worker.ErrorOf(err)})
	case e.Step != "":
		a.request.Step(e.Step)
	case e.Warning != "":
		a.request.Warn(e.Fix.List().Of(e.Warning))
	default:
		_, _ = io.WriteString(a.request.Log, e.Log) // a log never fails its build
	}
	return nil
}

// importImages copies the images of a result to this server.
func (a *attempt) importImages(ctx context.Context, result *builder.Result) (err error) {
	began := time.Now()
	from := mesh.NewImageSource(a.config.Transport, func() []cluster.NodeID { return []cluster.NodeID{a.node} })
	if result.Image, err = a.config.Images.Import(ctx, a.request, from, result.Image); err != nil {
		return err
	}
	if test := result.Test; test != nil && test.Image.Repository != "" {
		test.Image, err = a.config.Images.Import(ctx, a.request, from, test.Image)
	}
	result.Phases["push"] += time.Since(began)
	return err
}
