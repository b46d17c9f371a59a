package router

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	testpb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/router/certs/certstest"
	"paas/router/socket"
)

// caller is a replica that speaks gRPC and nothing else.
type caller struct {
	testpb.UnimplementedTestServiceServer
	cancelled chan struct{} // told when a call that hangs was given up
	slow      chan struct{} // closed when slow calls are to be answered
}

// UnaryCall echoes the payload, fails or hangs, depending on the payload.
func (c *caller) UnaryCall(ctx context.Context, in *testpb.SimpleRequest) (*testpb.SimpleResponse, error) {
	_ = grpc.SetTrailer(ctx, metadata.Pairs("x-sum", "42"))
	switch string(in.Payload.GetBody()) {
	case "fail":
		return nil, status.Error(codes.FailedPrecondition, "100 % no")
	case "hang":
		<-ctx.Done()
		c.cancelled <- struct{}{}
		return nil, ctx.Err()
	case "slow":
		<-c.slow
	}
	return &testpb.SimpleResponse{Payload: in.Payload}, nil
}

// FullDuplexCall repeats each message as it comes.
func (c *caller) FullDuplexCall(s grpc.BidiStreamingServer[testpb.StreamingOutputCallRequest, testpb.StreamingOutputCallResponse]) error {
	for {
		in, err := s.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := s.Send(&testpb.StreamingOutputCallResponse{Payload: in.Payload}); err != nil {
			return err
		}
	}
}

func grpcBackend(t *testing.T, id cluster.AllocationID) (cluster.Upstream, *caller, *grpc.Server) {
	t.Helper()
	l := fixture.Listen(t)
	c, s := &caller{cancelled: make(chan struct{}, 1), slow: make(chan struct{})}, grpc.NewServer()
	testpb.RegisterTestServiceServer(s, c)
	done := make(chan struct{})
	go func() { defer close(done); _ = s.Serve(l) }()
	t.Cleanup(func() { s.Stop(); <-done })
	return cluster.Upstream{Allocation: id, Node: "n1", Zone: "a", Address: l.Addr().String()}, c, s
}

func (r *running) grpc(t *testing.T, host string) testpb.TestServiceClient {
	t.Helper()
	c, err := grpc.NewClient("passthrough:///"+host, grpc.WithTransportCredentials(credentials.NewTLS(r.tls(""))),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return r.dialer()(ctx, "tcp", host+":443") }))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return testpb.NewTestServiceClient(c)
}

func words(s string) *testpb.Payload { return &testpb.Payload{Body: []byte(s)} }

func TestGRPCCalls(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), nil)
	up, replica, _ := grpcBackend(t, "a-1")
	r.SetTable(tableOf(1, routeTo("a.localhost", up, dead("a-2"))))
	c := r.grpc(t, "a.localhost")
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	for range 20 { // half of them meet the dead replica first
		var trailer metadata.MD
		out, err := c.UnaryCall(ctx, &testpb.SimpleRequest{Payload: words("hello")}, grpc.Trailer(&trailer))
		if err != nil || string(out.GetPayload().GetBody()) != "hello" || len(trailer["x-sum"]) != 1 {
			t.Fatalf("unary call: %v, %v, trailer %v", out, err, trailer)
		}
	}
	_, err := c.UnaryCall(ctx, &testpb.SimpleRequest{Payload: words("fail")})
	if s := status.Convert(err); s.Code() != codes.FailedPrecondition || s.Message() != "100 % no" {
		t.Errorf("an error of the app: %v", err)
	}
	short, end := context.WithTimeout(ctx, brief)
	defer end()
	if _, err := c.UnaryCall(short, &testpb.SimpleRequest{Payload: words("hang")}); status.Code(err) != codes.DeadlineExceeded {
		t.Errorf("a deadline: %v", err)
	}
	select {
	case <-replica.cancelled:
	case <-ctx.Done():
		t.Error("the replica was not told that the client gave up")
	}
	await.True(t, "all calls to end", func() bool { return r.load("a-1") == 0 })
}

// A replica that speaks only gRPC refuses pings, which also is a sign of life.
func TestSlowCallsAreNoSilence(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Limits.Silence = brief })
	up, replica, _ := grpcBackend(t, "a-1")
	r.SetTable(tableOf(1, routeTo("a.localhost", up)))
	c, ended := r.grpc(t, "a.localhost"), make(chan error, 1)
	go func() {
		_, err := c.UnaryCall(t.Context(), &testpb.SimpleRequest{Payload: words("slow")})
		ended <- err
	}()
	u, err := r.choose(r.exchangeFor("a.localhost"), nil, (*route).any)
	if err != nil {
		t.Fatal(err)
	}
	defer u.Release()
	await.True(t, "the call", u.Awaited)
	await.True(t, "a ping to end the silence", func() bool { return !u.Awaited() })
	close(replica.slow)
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if m := r.Metrics(); m.Ejections != 0 || m.Requests != 1 {
		t.Errorf("metrics = %+v, want one request and no ejection", m)
	}
}

func TestGRPCStreamsBothWaysAndDrains(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	up, _, server := grpcBackend(t, "a-1")
	r.SetTable(tableOf(1, routeTo("a.localhost", up)))
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	stream, err := r.grpc(t, "a.localhost").FullDuplexCall(ctx)
	if err != nil {
		t.Fatal(err)
	}
	echo := func(text string) {
		t.Helper()
		if err := stream.Send(&testpb.StreamingOutputCallRequest{Payload: words(text)}); err != nil {
			t.Fatal(err)
		}
		if out, err := stream.Recv(); err != nil || string(out.Payload.Body) != text {
			t.Fatalf("%q came back as %v, %v", text, out, err)
		}
	}
	echo("one")
	echo(strings.Repeat("two", 100_000))
	r.SetTable(tableOf(2))
	echo("leaving the table cuts nothing")
	if s := r.Status(); s.InFlight["a-1"] != 1 {
		t.Errorf("status = %+v, want the stream in flight", s)
	}
	server.Stop()
	if _, err := stream.Recv(); status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), "H-broken") {
		t.Errorf("the replica died in the middle: %v, want Unavailable", err)
	}
	await.True(t, "the stream to be forgotten", func() bool { return len(r.Status().InFlight) == 0 })
}

func TestGRPCFailuresHaveAStatus(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Limits.Idle = brief })
	silent, replica, _ := grpcBackend(t, "a-2")
	r.SetTable(tableOf(1, routeTo("down.localhost", dead("a-1")), routeTo("empty.localhost"), routeTo("silent.localhost", silent)))
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	for host, want := range map[string]struct {
		code codes.Code
		text string
	}{
		"down.localhost":   {codes.Unavailable, "H-connect: The connection to a replica failed."},
		"empty.localhost":  {codes.Unavailable, "H-no-replica"},
		"silent.localhost": {codes.DeadlineExceeded, "H-timeout: Neither the client nor the replica sent any data for 3s."},
	} {
		_, err := r.grpc(t, host).UnaryCall(ctx, &testpb.SimpleRequest{Payload: words("hang")})
		if s := status.Convert(err); s.Code() != want.code || !strings.Contains(s.Message(), want.text) {
			t.Errorf("%s: %v, want %v %s", host, err, want.code, want.text)
		}
	}
	<-replica.cancelled
}

func TestCallEnds(t *testing.T) {
	start := time.Unix(1000, 0)
	for v, want := range map[string]time.Duration{
		"1S": time.Second, "250m": 250 * time.Millisecond, "99999999u": 99999999 * time.Microsecond, "2H": 2 * time.Hour,
		"3M": 3 * time.Minute, "5n": 5, "0m": 0,
		"": -1, "S": -1, "12": -1, "1s": -1, "-1S": -1, "123456789S": -1, "99999999H": -1,
	} {
		got := callDeadline(v, start)
		if want < 0 && !got.IsZero() || want >= 0 && !got.Equal(start.Add(want)) {
			t.Errorf("Grpc-Timeout %q ends at %v, want %v after the start", v, got, want)
		}
	}
}

// A replica that resets a call at the client's deadline is not at fault, either before or during its response.
func TestReplicasKeepTheDeadlineOfACall(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), nil)
	up, _, _ := grpcBackend(t, "a-1")
	r.SetTable(tableOf(1, routeTo("a.localhost", up)))
	for method, message := range map[string]proto.Message{
		"UnaryCall":      &testpb.SimpleRequest{Payload: words("hang")},
		"FullDuplexCall": &testpb.StreamingOutputCallRequest{Payload: words("answered")},
	} {
		b, err := proto.Marshal(message)
		if err != nil {
			t.Fatal(err)
		}
		body, open := io.Pipe() // this client itself waits for as long as it takes
		defer open.Close()
		go func() { _, _ = open.Write(append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(b))), b...)) }()
		req, err := http.NewRequest(http.MethodPost, "https://a.localhost/grpc.testing.TestService/"+method, body)
		if err != nil {
			t.Fatal(err)
		}
		req.Header = http.Header{"Content-Type": {grpcType}, "Te": {"trailers"}, "Grpc-Timeout": {"300m"}}
		resp, err := r.client(t).Do(req)
		if err != nil {
			t.Fatalf("%s: %v", method, err)
		}
		_ = readAll(t, resp)
		if got := resp.Header.Get("Grpc-Status") + resp.Trailer.Get("Grpc-Status"); got != "4" {
			t.Errorf("%s: status %q, want 4, deadline exceeded: %v, %v", method, got, resp.Header, resp.Trailer)
		}
	}
	if m := r.Metrics(); m.Broken != 0 {
		t.Errorf("metrics = %+v, want no broken answer", m)
	}
}

// The client of a call decides how long it waits.
func TestCallsMayWaitForTheirFirstEvent(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Limits.FirstByte = 100 * time.Millisecond })
	up, replica, _ := grpcBackend(t, "a-1")
	r.SetTable(tableOf(1, routeTo("a.localhost", up)))
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	go func() {
		defer close(replica.slow)
		begun := r.clock.Now()
		await.True(t, "the limit to pass", func() bool { return r.clock.Now()-begun > 8*socket.Tick })
	}()
	if _, err := r.grpc(t, "a.localhost").UnaryCall(ctx, &testpb.SimpleRequest{Payload: words("slow")}); err != nil {
		t.Error(err)
	}
}
