package mesh

import (
	"context"
	"io"
)

// In a request with VolumeRequest.Move, the caller relays a snapshot from the source node to the destination:
//
//  1. The source sends its first pass and a FrameStderr, and waits.
//  2. The caller passes that frame on as a FrameSignal. The destination flushes its disk, and sends a FrameStderr.
//  3. The caller stops the volume's replicas, and ends the source's input.
//  4. The source sends what has changed.

// AwaitFinalPass reports the end of the source's first pass, and returns nil when the volume's replicas have stopped.
func AwaitFinalPass(ctx context.Context, t Terminal) error {
	if err := t.Send(ctx, Frame{Kind: FrameStderr, Data: []byte("copied")}); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, Input(ctx, t))
	return err
}

// MoveInput is Input for the destination of a move. It calls flush at the end of the first pass.
func MoveInput(ctx context.Context, t Terminal, flush func() error) io.Reader {
	return Input(ctx, flushingTerminal{t, flush})
}

type flushingTerminal struct {
	Terminal
	flush func() error
}

func (t flushingTerminal) Recv(ctx context.Context) (Frame, error) {
	f, err := t.Terminal.Recv(ctx)
	if err != nil || f.Kind != FrameSignal {
		return f, err
	}
	if err := t.flush(); err != nil {
		return f, err
	}
	return f, t.Send(ctx, Frame{Kind: FrameStderr, Data: []byte("flushed")})
}
