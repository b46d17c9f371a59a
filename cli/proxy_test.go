package cli

import (
	"context"
	"io"
	"net"
	"testing"

	"paas/api/mesh"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/oneoff"
	"paas/internal/testutil/fixture"
)

// The fake echoes in upper case.
func TestProxyCarriesConnectionsBothWays(t *testing.T) {
	srv := serveFake(t)
	c, err := (&command.Target{Server: srv.URL, Token: fakeToken}).Client("dev")
	if err != nil {
		t.Fatal(err)
	}
	l := fixture.Listen(t)
	in := &command.Invocation{Program: &command.Program{Out: display.NewOutput(io.Discard, io.Discard, func(string) string { return "" })}, Client: c, App: "blog"}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		done <- oneoff.ForwardConnections(ctx, in, l, mesh.ConnectRequest{App: "blog", Instance: "web", Port: 80})
	}()
	for range 2 {
		conn := fixture.Dial(t, l.Addr().String())
		if _, err := conn.Write([]byte("hello")); err != nil {
			t.Fatal(err)
		}
		if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(conn)
		if err != nil || string(got) != "HELLO" {
			t.Errorf("got %q, %v", got, err)
		}
		_ = conn.Close()
	}
	cancel()
	if err := <-done; err != nil {
		t.Errorf("the end: %v", err)
	}
}
