package mesh

import (
	"context"
	"errors"
	"io"
	"sync"
)

// Bytes is the caller's end of a terminal that carries plain bytes, such as a file or a network connection. A blocked
// Read of In continues until its owner closes In.
type Bytes struct {
	In  io.Reader
	Out io.Writer
	Err io.Writer // receives a command's standard error; nil discards it

	begin  sync.Once
	frames chan Frame // written and closed by read
	broken error      // why In ended early; written by read before it closes frames
}

// Recv returns the next bytes of In.
func (b *Bytes) Recv(ctx context.Context) (Frame, error) {
	b.begin.Do(func() {
		b.frames = make(chan Frame)
		go b.read(ctx)
	})
	select {
	case f, ok := <-b.frames:
		if ok {
			return f, nil
		}
		if b.broken != nil {
			return Frame{}, b.broken // the peer must not mistake partial input for complete
		}
		<-ctx.Done() // input is complete; output may still arrive
		return Frame{}, ctx.Err()
	case <-ctx.Done():
		return Frame{}, ctx.Err()
	}
}

func (b *Bytes) read(ctx context.Context) {
	defer close(b.frames)
	for {
		buf := make([]byte, maxFrameData)
		n, err := b.In.Read(buf)
		f := Frame{Kind: FrameStdin, Data: buf[:n]}
		if n == 0 && err != nil {
			if !errors.Is(err, io.EOF) {
				b.broken = err
				return
			}
			f = Frame{Kind: FrameEOF}
		}
		select {
		case b.frames <- f:
		case <-ctx.Done():
			return
		}
		if f.Kind == FrameEOF {
			return
		}
	}
}

func (b *Bytes) Send(_ context.Context, f Frame) error {
	if f.Kind == FrameStderr && b.Err != nil {
		_, err := b.Err.Write(f.Data)
		return err
	}
	if f.Kind != FrameStdout {
		return nil
	}
	_, err := b.Out.Write(f.Data)
	return err
}

// Input returns a reader of the caller's input. It returns io.ErrUnexpectedEOF if the caller disconnects before
// FrameEOF. It is not safe for concurrent use.
func Input(ctx context.Context, t Terminal) io.Reader { return &input{ctx: ctx, t: t} }

type input struct {
	ctx   context.Context
	t     Terminal
	left  []byte
	ended bool
}

func (i *input) Read(p []byte) (int, error) {
	for len(i.left) == 0 {
		if i.ended {
			return 0, io.EOF
		}
		f, err := i.t.Recv(i.ctx)
		switch {
		case errors.Is(err, io.EOF):
			return 0, io.ErrUnexpectedEOF
		case err != nil:
			return 0, err
		case f.Kind == FrameEOF:
			i.ended = true
		case f.Kind == FrameStdin:
			i.left = f.Data
		}
	}
	n := copy(p, i.left)
	i.left = i.left[n:]
	return n, nil
}
