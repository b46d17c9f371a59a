package tunnel

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	testpb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

// callee is a replica that speaks gRPC and nothing else.
type callee struct {
	testpb.UnimplementedTestServiceServer
	began, ended chan struct{} // told of a call that hangs, and of its end
}

// UnaryCall repeats the payload, or waits for the client to give up if there is none.
func (c *callee) UnaryCall(ctx context.Context, in *testpb.SimpleRequest) (*testpb.SimpleResponse, error) {
	if in.Payload == nil {
		c.began <- struct{}{}
		<-ctx.Done()
		c.ended <- struct{}{}
		return nil, status.FromContextError(ctx.Err()).Err()
	}
	return &testpb.SimpleResponse{Payload: in.Payload}, grpc.SetTrailer(ctx, metadata.Pairs("x-sum", "42"))
}

// FullDuplexCall echoes each message, and reports their number in a trailer.
func (c *callee) FullDuplexCall(s grpc.BidiStreamingServer[testpb.StreamingOutputCallRequest, testpb.StreamingOutputCallResponse]) error {
	for n := 0; ; n++ {
		in, err := s.Recv()
		if errors.Is(err, io.EOF) {
			s.SetTrailer(metadata.Pairs("x-messages", string(rune('0'+n))))
			return nil
		}
		if err == nil {
			err = s.Send(&testpb.StreamingOutputCallResponse{Payload: in.Payload})
		}
		if err != nil {
			return err
		}
	}
}

// Calls reach replicas on another host like local ones.
func TestTunnelCarriesGRPC(t *testing.T) {
	t.Parallel()
	l := fixture.Listen(t)
	replica, s, served := &callee{began: make(chan struct{}, 9), ended: make(chan struct{}, 9)}, grpc.NewServer(), make(chan error, 1)
	testpb.RegisterTestServiceServer(s, replica)
	go func() { served <- s.Serve(l) }()
	t.Cleanup(func() { s.Stop(); <-served })
	e, cfg, address, r := routerToAddress(t, l.Addr().String())
	conn, err := grpc.NewClient("passthrough:///a.localhost", grpc.WithTransportCredentials(credentials.NewTLS(cfg)),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", address)
		}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	client := testpb.NewTestServiceClient(conn)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	big := bytes.Repeat([]byte("calls"), 400_000) // more than any window on the way
	var trailer metadata.MD
	out, err := client.UnaryCall(ctx, &testpb.SimpleRequest{Payload: &testpb.Payload{Body: big}}, grpc.Trailer(&trailer))
	if err != nil || !bytes.Equal(out.Payload.Body, big) || len(trailer["x-sum"]) != 1 {
		t.Fatalf("unary call: %d bytes, %v, trailer %v", len(out.GetPayload().GetBody()), err, trailer)
	}

	stream, err := client.FullDuplexCall(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"one", "two", "three"} { // each waits for its response
		if err := stream.Send(&testpb.StreamingOutputCallRequest{Payload: &testpb.Payload{Body: []byte(text)}}); err != nil {
			t.Fatal(err)
		}
		if in, err := stream.Recv(); err != nil || string(in.Payload.Body) != text {
			t.Fatalf("%q came back as %v, %v", text, in, err)
		}
	}
	_ = stream.CloseSend()
	if _, err := stream.Recv(); !errors.Is(err, io.EOF) || len(stream.Trailer()["x-messages"]) != 1 ||
		stream.Trailer()["x-messages"][0] != "3" {
		t.Errorf("the stream's end: %v, trailer %v", err, stream.Trailer())
	}

	for limit := 3 * time.Second; len(replica.began) == 0; limit *= 2 { // a busy machine needs longer to pass the call on
		soonOver, end := context.WithTimeout(ctx, limit)
		_, err := client.UnaryCall(soonOver, &testpb.SimpleRequest{})
		end()
		if status.Code(err) != codes.DeadlineExceeded || ctx.Err() != nil {
			t.Fatalf("a deadline of %v: %v", limit, err)
		}
	}
	heard(ctx, t, replica.began, "a call")
	heard(ctx, t, replica.ended, "the deadline")

	given, giveUp := context.WithCancel(ctx)
	go func() { <-replica.began; giveUp() }()
	if _, err := client.UnaryCall(given, &testpb.SimpleRequest{}); status.Code(err) != codes.Canceled {
		t.Errorf("a call that is given up: %v", err)
	}
	heard(ctx, t, replica.ended, "the end of a call that was given up")

	await.True(t, "nothing is in flight", func() bool { return r.Status().InFlight["a-1"] == 0 })
	if m := r.Metrics(); m.Broken != 0 || m.Ejections != 0 {
		t.Errorf("metrics = %+v, want no fault of the replica's", m)
	}
	e.far.mu.Lock()
	open := len(e.far.open[nearNode])
	e.far.mu.Unlock()
	if open == 0 {
		t.Error("no tunnel is open: the calls went another way")
	}
	r.SetTable(&cluster.RouteTable{Index: 2})
}

func heard(ctx context.Context, t *testing.T, told <-chan struct{}, what string) {
	t.Helper()
	select {
	case <-told:
	case <-ctx.Done():
		t.Fatalf("the replica did not learn of %s", what)
	}
}
