package cli

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/cli/display"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

// started is the program as a process of its own, with pipes.
type started struct {
	t     *testing.T
	cmd   *exec.Cmd
	ended chan struct{} // closed when it is over
	said  fixture.Log   // stdout and stderr
}

func startProgram(t *testing.T, server string, args ...string) *started {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	s := &started{t: t, cmd: exec.Command(exe, args...), ended: make(chan struct{})}
	s.cmd.Args[0] = "paas" // the test binary is the program when it is called so
	s.cmd.Env = append(os.Environ(), "PAAS_SERVER="+server, "PAAS_TOKEN="+fakeToken, "PAAS_HOME="+t.TempDir())
	s.cmd.Stdout, s.cmd.Stderr = &s.said, &s.said
	stdin, err := s.cmd.StdinPipe() // open, and silent
	if err != nil {
		t.Fatal(err)
	}
	if err := s.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = s.cmd.Wait() // its code is looked at
		close(s.ended)
	}()
	t.Cleanup(func() {
		_ = s.cmd.Process.Kill()
		<-s.ended
		_ = stdin.Close()
	})
	return s
}

func (s *started) expect(want string) {
	s.t.Helper()
	await.Within(s.t, want, await.Timeout, func() string {
		if text := s.said.String(); !strings.Contains(text, want) {
			return "the output is:\n" + text
		}
		return ""
	})
}

func (s *started) interrupt() {
	s.t.Helper()
	if err := s.cmd.Process.Signal(syscall.SIGINT); err != nil {
		s.t.Fatal(err)
	}
}

// interrupted is the end by Ctrl-C, by the program's own doing.
func (s *started) interrupted() {
	s.t.Helper()
	select {
	case <-s.ended:
	case <-time.After(30 * time.Second):
		s.t.Fatalf("the program is still running; its output:\n%s", s.said.String())
	}
	if code := s.cmd.ProcessState.ExitCode(); code != display.ExitInterrupted {
		s.t.Errorf("exit %d (%s), want %d; it said:\n%s", code, s.cmd.ProcessState, display.ExitInterrupted, s.said.String())
	}
}

// mute is a server that takes connections and never says anything.
func mute(t *testing.T) (url string, asked <-chan struct{}) {
	t.Helper()
	l := fixture.Listen(t)
	first := make(chan struct{}, 16)
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			t.Cleanup(func() { _ = c.Close() })
			first <- struct{}{}
		}
	}()
	return "http://" + l.Addr().String(), first
}

// TestCtrlCEndsTheWaitWithAWord: whoever waits gets the prompt back, and hears what
// goes on without them.
func TestCtrlCEndsTheWaitWithAWord(t *testing.T) {
	srv := serveFake(t)
	for _, c := range []struct{ line, begun, says string }{
		{"logs -f -a blog", "listening", "Stopped following logs; blog is still running."},
		{"deploy --image migrates -a blog", "Running the release command", "Deployment d-7 of blog continues in the background"},
		{"config set SLOW=1 -a blog", "context", "Deployment d-slow of blog continues in the background"},
	} {
		t.Run(strings.Fields(c.line)[0], func(t *testing.T) {
			t.Parallel()
			s := startProgram(t, srv.URL, strings.Fields(c.line)...)
			s.expect(c.begun)
			if c.begun == "context" {
				s.expect("Setting SLOW")
			}
			s.interrupt()
			s.interrupted()
			s.expect(c.says)
		})
	}
}

// TestSecondCtrlCEndsAtOnce: a graceful end that does not come says how to have
// another one. A read of a pipe cannot be cancelled.
func TestSecondCtrlCEndsAtOnce(t *testing.T) {
	srv := serveFake(t)
	s := startProgram(t, srv.URL, "config", "set", "KEY=-", "-a", "blog")
	s.expect("app blog (--app)")
	s.interrupt()
	s.expect("Still stopping; press Ctrl-C again to exit immediately.")
	s.interrupt()
	s.interrupted()
}

// TestCtrlCReachesTheCommandAndASecondOneNobody: a one-off command may be deaf to
// it, and its server gone.
func TestCtrlCReachesTheCommandAndASecondOneNobody(t *testing.T) {
	srv := serveFake(t)
	s := startProgram(t, srv.URL, "run", "-a", "blog", "sh")
	s.expect("sh\n") // it has begun
	s.interrupt()
	s.expect("signal INT")
	s.expect("press it again to stop waiting")
	s.interrupt()
	s.interrupted()
}

func TestCtrlCBeforeTheCommandBeganEndsTheWait(t *testing.T) {
	url, asked := mute(t)
	await := func() {
		t.Helper()
		await.Receive(t, "the server is asked", asked)
	}
	s := startProgram(t, url, "run", "-a", "blog", "echo", "two words")
	await()
	s.interrupt()
	s.interrupted()
	s.expect("Interrupted before the command started")
	s.expect("paas run -a blog echo 'two words'")

	master, slave := openPTY(t)
	cmd := startOn(t, slave, url, "run", "-a", "blog", "sh")
	await()
	if _, err := master.Write([]byte("\x03")); err != nil {
		t.Fatal(err)
	}
	go func() { // somebody has to read what it says
		buf := make([]byte, 4096)
		for {
			if _, err := master.Read(buf); err != nil {
				return
			}
		}
	}()
	_ = cmd.Wait() // its code is looked at
	if code := cmd.ProcessState.ExitCode(); code != display.ExitInterrupted {
		t.Errorf("on a terminal: exit %d, want %d", code, display.ExitInterrupted)
	}
}
