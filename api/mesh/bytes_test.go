package mesh

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"testing"
)

// oneWay hands frames of one end to the other.
type oneWay struct{ from *Bytes }

func (o oneWay) Recv(ctx context.Context) (Frame, error) { return o.from.Recv(ctx) }
func (o oneWay) Send(ctx context.Context, f Frame) error { return o.from.Send(ctx, f) }

func TestBytesArriveWhole(t *testing.T) {
	text := strings.Repeat("0123456789abcdef", 3*maxFrameData/16) + "end"
	var back bytes.Buffer
	caller := &Bytes{In: strings.NewReader(text), Out: &back}
	got, err := io.ReadAll(Input(t.Context(), oneWay{caller}))
	if err != nil || string(got) != text {
		t.Errorf("got %d bytes, %v, want %d", len(got), err, len(text))
	}
	for _, f := range []Frame{{Kind: FrameStdout, Data: []byte("ok")}, {Kind: FrameStderr, Data: []byte("no")}} {
		if err := caller.Send(t.Context(), f); err != nil {
			t.Error(err)
		}
	}
	if back.String() != "ok" {
		t.Errorf("back came %q", back.String())
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := caller.Recv(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("after the end: %v", err)
	}
}

// disconnectedTerminal is a caller that has left.
type disconnectedTerminal struct{ Terminal }

func (disconnectedTerminal) Recv(context.Context) (Frame, error) { return Frame{}, io.EOF }

func TestInterruptedInputIsNotEOF(t *testing.T) {
	if _, err := io.ReadAll(Input(t.Context(), disconnectedTerminal{})); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", err)
	}
}
