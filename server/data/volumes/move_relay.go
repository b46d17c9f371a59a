package volumes

import (
	"context"
	"fmt"
	"io"

	"golang.org/x/sync/errgroup"

	"paas/api/mesh"
	"paas/cluster"
)

// moveRelay carries one volume of a live move from node to node. api/mesh/volume_move.go describes the protocol.
type moveRelay struct {
	frames    chan mesh.Frame // to the destination
	meter     io.Writer
	precopied chan struct{}   // gets a value when the first pass is on the destination's disk
	stopped   <-chan struct{} // closed when no replica has the volume
}

func newMoveRelay(meter io.Writer, stopped <-chan struct{}) *moveRelay {
	return &moveRelay{frames: make(chan mesh.Frame), meter: meter, precopied: make(chan struct{}, 1), stopped: stopped}
}

// runRelay returns nil when target has both passes of source.
func (m *Manager) runRelay(ctx context.Context, relay *moveRelay, source, target *cluster.Volume) error {
	g, ctx := errgroup.WithContext(ctx)
	call := func(v *cluster.Volume, t mesh.Terminal) error {
		return m.nodes.Sessions.Volume(ctx, v.Node, mesh.VolumeRequest{App: v.App, Volume: m.Store.State().RefOf(v).Mount, Move: true}, t)
	}
	g.Go(func() error { return call(target, moveDestination{relay}) })
	g.Go(func() error {
		if err := call(source, &moveSource{relay, relay.stopped}); err != nil {
			return err
		}
		select {
		case <-relay.stopped:
			return relay.forward(ctx, mesh.Frame{Kind: mesh.FrameEOF})
		default:
			return fmt.Errorf("the node of volume %s did not wait for its replicas to stop", source.Name)
		}
	})
	return g.Wait()
}

func (m *moveRelay) forward(ctx context.Context, f mesh.Frame) error {
	select {
	case m.frames <- f:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// moveSource is the terminal of the call that reads the volume.
type moveSource struct {
	*moveRelay
	inputEnds <-chan struct{} // nil once the input has ended
}

func (s *moveSource) Recv(ctx context.Context) (mesh.Frame, error) {
	select {
	case <-s.inputEnds:
		s.inputEnds = nil
		return mesh.Frame{Kind: mesh.FrameEOF}, nil
	case <-ctx.Done():
		return mesh.Frame{}, ctx.Err()
	}
}

func (s *moveSource) Send(ctx context.Context, f mesh.Frame) error {
	if f.Kind == mesh.FrameStderr {
		return s.forward(ctx, mesh.Frame{Kind: mesh.FrameSignal})
	}
	_, _ = s.meter.Write(f.Data) // it only counts
	return s.forward(ctx, mesh.Frame{Kind: mesh.FrameStdin, Data: f.Data})
}

// moveDestination is the terminal of the call that fills the target.
type moveDestination struct{ *moveRelay }

func (d moveDestination) Recv(ctx context.Context) (mesh.Frame, error) {
	select {
	case f := <-d.frames:
		return f, nil
	case <-ctx.Done():
		return mesh.Frame{}, ctx.Err()
	}
}

func (d moveDestination) Send(context.Context, mesh.Frame) error {
	select {
	case d.precopied <- struct{}{}:
	default:
	}
	return nil
}
