package api_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/internal/testutil/await"
)

// console is a caller's terminal in memory: input from in, output to out.
type console struct {
	in  chan mesh.Frame // closed: the caller went away
	out bytes.Buffer
	err bytes.Buffer
}

func (c *console) Recv(ctx context.Context) (mesh.Frame, error) {
	select {
	case f, ok := <-c.in:
		if !ok {
			return mesh.Frame{}, io.EOF
		}
		return f, nil
	case <-ctx.Done():
		return mesh.Frame{}, ctx.Err()
	}
}

func (c *console) Send(_ context.Context, f mesh.Frame) error {
	if f.Kind == mesh.FrameStderr {
		c.err.Write(f.Data)
	} else {
		c.out.Write(f.Data)
	}
	return nil
}

// echoCommand copies input to output until its end, and then exits with 7.
func echoCommand(ctx context.Context, t mesh.Terminal) (int, error) {
	for {
		f, err := t.Recv(ctx)
		switch {
		case err != nil:
			return 0, err
		case f.Kind == mesh.FrameEOF:
			return 7, t.Send(ctx, mesh.Frame{Kind: mesh.FrameStderr, Data: []byte("bye")})
		case f.Kind == mesh.FrameStdin:
			if err := t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: f.Data}); err != nil {
				return 0, err
			}
		}
	}
}

func TestRunPassesStreamsAndExitCode(t *testing.T) {
	s := newServer(t)
	var got mesh.RunRequest
	s.fake.run = func(ctx context.Context, in mesh.RunRequest, t mesh.Terminal) (int, error) {
		got = in
		return echoCommand(ctx, t)
	}
	big := bytes.Repeat([]byte("0123456789abcdef"), 3*(32<<10)/16) // more than a frame holds
	term := &console{in: make(chan mesh.Frame, 3)}
	term.in <- mesh.Frame{Kind: mesh.FrameResize, Rows: 24, Cols: 80}
	term.in <- mesh.Frame{Kind: mesh.FrameStdin, Data: big}
	term.in <- mesh.Frame{Kind: mesh.FrameEOF}
	code, err := s.client(t, "blog").Run(context.Background(), mesh.RunRequest{App: "blog", Command: []string{"sh", "-c", "x"}, TTY: true,
		Env: map[string]cluster.Redacted{"A": planted}, Assignment: &mesh.Assignment{App: "shop"}}, term)
	if err != nil || code != 7 || !bytes.Equal(term.out.Bytes(), big) || term.err.String() != "bye" {
		t.Errorf("got %d, %v, %d bytes, %q", code, err, term.out.Len(), term.err.String())
	}
	if got.App != "blog" || got.Command[2] != "x" || !got.TTY || got.Env["A"].Reveal() != planted || got.Assignment != nil {
		t.Errorf("the service got %+v, want the request without an assignment", got)
	}
}

// restClient returns a client that can send bodies which contradict their path.
func (s *server) restClient(t *testing.T, token cluster.Redacted) *rest.Client {
	t.Helper()
	trust := s.Client().Transport.(*http.Transport).TLSClientConfig
	c, err := rest.NewClient(rest.ClientConfig{URL: s.URL, Token: token, TLS: trust})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestExecIsHeldToTheAuthorisedApp(t *testing.T) {
	s := newServer(t)
	var got mesh.ExecRequest
	s.fake.exec = func(_ context.Context, in mesh.ExecRequest, _ mesh.Terminal) (int, error) {
		got = in
		return 0, nil
	}
	c, raw := s.client(t, "blog"), s.restClient(t, "blog")
	code, err := raw.Attach(t.Context(), "/v1/apps/blog/exec", mesh.ExecRequest{App: "shop", Instance: "web.1", Allocation: "a-1"}, &console{})
	if err != nil || code != 0 || got.App != "blog" || got.Allocation != "" || got.Instance != "web.1" {
		t.Errorf("got %+v, %d, %v", got, code, err)
	}
	if _, err := c.Exec(context.Background(), mesh.ExecRequest{App: "shop"}, &console{}); cluster.KindOf(err) != cluster.KindForbidden {
		t.Errorf("another app: got %v, want forbidden", err)
	}
}

func TestCopiesAndConnectionsAreHeldToTheAuthorisedApp(t *testing.T) {
	s := newServer(t)
	var got mesh.ExecRequest
	s.fake.exec = func(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (int, error) {
		got = in
		return echoCommand(ctx, t)
	}
	c, raw := s.client(t, "blog"), s.restClient(t, "blog")
	for path, in := range map[string]any{
		"copy":    mesh.CopyRequest{App: "shop", Instance: "web.1", Path: "/data", Allocation: "a-1"},
		"connect": mesh.ConnectRequest{App: "shop", Instance: "web.1", Port: 5432, Allocation: "a-1"},
	} {
		var out bytes.Buffer
		code, err := raw.Attach(t.Context(), "/v1/apps/blog/"+path, in, &mesh.Bytes{In: strings.NewReader("bytes"), Out: &out})
		if err != nil || code != 7 || got.App != "blog" || got.Allocation != "" || got.Instance != "web.1" || out.String() != "bytes" {
			t.Errorf("%s: got %+v, %d, %v, %q", path, got, code, err, out.String())
		}
	}
	if _, err := c.Copy(context.Background(), mesh.CopyRequest{App: "shop"}, &console{}); cluster.KindOf(err) != cluster.KindForbidden {
		t.Errorf("copy in another app: got %v, want forbidden", err)
	}
	if _, err := c.Connect(context.Background(), mesh.ConnectRequest{App: "shop"}, &console{}); cluster.KindOf(err) != cluster.KindForbidden {
		t.Errorf("connect to another app: got %v, want forbidden", err)
	}
}

func TestTerminalErrorsCrossTheWire(t *testing.T) {
	s := newServer(t)
	for _, want := range []error{
		cluster.Errorf(cluster.KindUnplaceable, "memory", "no node fits").Because("too big").WithHint("paas nodes"),
		errors.New("secret-path"),
	} {
		s.fake.run = func(context.Context, mesh.RunRequest, mesh.Terminal) (int, error) { return 0, want }
		_, err := s.client(t, "deploy").Run(context.Background(), mesh.RunRequest{App: "blog"}, &console{})
		if cluster.KindOf(err) != cluster.KindOf(want) || strings.Contains(err.Error(), "secret-path") {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	await.Text(t, s.log, "secret-path")
}

func TestLeavingEndsTheCommand(t *testing.T) {
	s := newServer(t)
	running, ended := make(chan struct{}, 1), make(chan error, 1)
	s.fake.run = func(ctx context.Context, _ mesh.RunRequest, _ mesh.Terminal) (int, error) {
		running <- struct{}{}
		<-ctx.Done() // reads no input at all
		ended <- ctx.Err()
		return 0, ctx.Err()
	}
	for name, leave := range map[string]func(cancel func(), term *console){
		"ctx":      func(cancel func(), _ *console) { cancel() },
		"terminal": func(_ func(), term *console) { close(term.in) },
	} {
		ctx, cancel := context.WithCancel(context.Background())
		term := &console{in: make(chan mesh.Frame)}
		done := make(chan error, 1)
		go func() {
			_, err := s.client(t, "deploy").Run(ctx, mesh.RunRequest{App: "blog"}, term)
			done <- err
		}()
		await.Receive(t, name+": the command", running)
		leave(cancel, term)
		if err := await.Receive(t, name+": the caller", done); !errors.Is(err, context.Canceled) && !errors.Is(err, io.EOF) {
			t.Errorf("%s: the caller got %v", name, err)
		}
		if err := await.Receive(t, name+": the command's end", ended); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: the command got %v", name, err)
		}
		cancel()
	}
}

func TestExitArrivesWhileInputIsStillSent(t *testing.T) {
	s := newServer(t)
	s.fake.run = func(context.Context, mesh.RunRequest, mesh.Terminal) (int, error) { return 3, nil }
	for range 20 {
		term := &console{in: make(chan mesh.Frame, 100)}
		for range cap(term.in) {
			term.in <- mesh.Frame{Kind: mesh.FrameStdin, Data: make([]byte, 32<<10)}
		}
		if code, err := s.client(t, "deploy").Run(context.Background(), mesh.RunRequest{App: "blog"}, term); err != nil || code != 3 {
			t.Fatalf("got %d, %v, want 3", code, err)
		}
	}
}

func TestTerminalsRefuseWhatIsNoRequest(t *testing.T) {
	s := newServer(t)
	s.fake.run = func(context.Context, mesh.RunRequest, mesh.Terminal) (int, error) {
		t.Error("the command ran")
		return 0, nil
	}
	if res, _ := s.ask(t, "GET", "/v1/apps/blog/run", "admin", "", ""); res.StatusCode != 426 {
		t.Errorf("plain GET: got %d, want 426", res.StatusCode)
	}
	roots := s.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
	options := &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}},
		HTTPHeader: http.Header{"Authorization": {"Bearer admin"}},
	}
	for name, send := range map[string]struct {
		kind websocket.MessageType
		body string
	}{"text": {websocket.MessageText, "{}"}, "garbage": {websocket.MessageBinary, "\xff\xff"}, "too long": {websocket.MessageBinary, strings.Repeat("x", rest.MaxRequestFrame+1)}} {
		conn, _, err := websocket.Dial(t.Context(), s.URL+"/v1/apps/blog/run", options)
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.Write(t.Context(), send.kind, []byte(send.body))
		if _, _, err := conn.Read(t.Context()); err == nil {
			t.Errorf("%s: got an answer, want the end", name)
		}
		_ = conn.CloseNow()
	}
}
