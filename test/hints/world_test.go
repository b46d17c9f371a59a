//go:build slow

package hints

import (
	"context"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"paas/cli"
	"paas/cli/command"
	"paas/cluster"
	"paas/server/servertest"
)

func TestMain(m *testing.M) {
	// The first use of signals starts goroutines and channels that must not belong to a bubble.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	signal.Stop(signals)
	servertest.Main(m, goleak.IgnoreCurrent()) // the CLI links libraries that start goroutines when they are initialized
}

// isolate gives the CLI an empty home, and a working directory that selects no app.
func isolate(t *testing.T) {
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "PAAS_") || name == "CI" || name == "FORCE_COLOR" {
			t.Setenv(name, "")
		}
	}
	t.Setenv("NO_COLOR", "1")
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Chdir(t.TempDir())
}

// world is a cluster, and a user with a shell.
type world struct {
	*servertest.Host
	t *testing.T
	// other is the second node, if a row has added one.
	other *servertest.Host
	// answer lets commands run on a terminal, where it is typed at their prompt.
	answer  string
	running sync.WaitGroup
}

func newWorld(t *testing.T, start func(*testing.T) *servertest.Host) *world {
	if start == nil {
		start = servertest.NewHostWithDatabases
	}
	w := &world{t: t}
	t.Cleanup(w.awaitCommands)
	w.Host = start(t)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	w.write(ca, string(w.Server.CAPEM()))
	t.Setenv("PAAS_CA_FILE", ca)
	t.Setenv("PAAS_SERVER", "https://"+w.Server.Addr().String())
	t.Setenv("PAAS_TOKEN", w.Token)
	return w
}

// awaitCommands lets the commands of a failed test end, which they do once the servers are gone.
func (w *world) awaitCommands() {
	ended := make(chan struct{})
	go func() {
		w.running.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(commandTime):
		w.t.Error("a command does not end")
	}
}

// write creates a file, by default in the working directory.
func (w *world) write(name, content string) {
	w.t.Helper()
	w.Must(os.WriteFile(name, []byte(content), 0o600))
}

// deploy creates an app with a web process.
func (w *world) deploy(app cluster.AppName) {
	w.t.Helper()
	w.CreateApp(app)
	w.MustDeploy(app, servertest.Procfile("web: ok"))
}

// result is a command that has ended. output has both streams.
type result struct {
	line, output string
	exit         int
}

// run runs a command line as a script does.
func (w *world) run(line string) result {
	w.t.Helper()
	return w.start(line).wait()
}

// must runs command lines that have to succeed, and returns the output of the last.
func (w *world) must(lines ...string) (output string) {
	w.t.Helper()
	for _, line := range lines {
		r := w.run(line)
		output = r.output
		if r.exit != 0 {
			w.t.Fatalf("%s exited with %d", line, r.exit)
		}
	}
	return output
}

// shows returns a check that a command succeeds and prints the texts.
func shows(line string, texts ...string) func(*world) {
	return func(w *world) {
		w.t.Helper()
		servertest.WantText(w.t, w.must(line), texts...)
	}
}

// process is a command that is running.
type process struct {
	w      *world
	line   string
	screen *screen
	keys   *io.PipeWriter
	exit   chan int // capacity 1
}

// start runs a command line in the background.
func (w *world) start(line string) *process {
	p := &process{w: w, line: line, screen: &screen{}, exit: make(chan int, 1)}
	stdin, stderr := io.Reader(strings.NewReader("")), io.Writer(p.screen)
	if w.answer != "" {
		stdin, stderr = terminal{Reader: strings.NewReader(w.answer + "\n")}, terminal{Writer: p.screen}
	}
	w.running.Go(func() { p.run(stdin, p.screen, stderr) })
	return p
}

// startOnTerminal is start for a user who can answer prompts.
func (w *world) startOnTerminal(line string) *process {
	return w.startWithOutput(line, func(s *screen) io.Writer { return s })
}

// startUnpiped is startOnTerminal with stdout on the terminal too.
func (w *world) startUnpiped(line string) *process {
	return w.startWithOutput(line, func(s *screen) io.Writer { return terminal{Writer: s} })
}

func (w *world) startWithOutput(line string, stdout func(*screen) io.Writer) *process {
	typed, keys := io.Pipe()
	w.t.Cleanup(func() { _ = keys.Close() }) // closing a pipe never fails
	p := &process{w: w, line: line, screen: &screen{}, keys: keys, exit: make(chan int, 1)}
	w.running.Go(func() { p.run(terminal{Reader: typed}, stdout(p.screen), terminal{Writer: p.screen}) })
	return p
}

var shellWord = regexp.MustCompile(`(?:'[^']*'|[^\s'])+`)

func (p *process) run(stdin io.Reader, stdout, stderr io.Writer) {
	words := shellWord.FindAllString(p.line, -1)
	for i := range words {
		words[i] = strings.ReplaceAll(words[i], "'", "")
	}
	address := p.w.Server.Addr().String()
	program := &command.Program{Dial: func(ctx context.Context) (net.Conn, error) { return servertest.Dial(ctx, "tcp", address) }}
	p.exit <- cli.Run(program, words, stdin, stdout, stderr)
}

// await waits until the command has printed a text.
func (p *process) await(text string) {
	p.w.t.Helper()
	p.w.Await(p.line+" prints "+text, func() bool {
		ended := len(p.exit) > 0
		printed := strings.Contains(p.screen.String(), text)
		if ended && !printed {
			p.w.t.Fatalf("%s has ended without %q:\n%s", p.line, text, p.screen)
		}
		return printed
	})
}

// answer types a line at a prompt.
func (p *process) answer(text string) {
	p.w.t.Helper()
	p.w.Must(servertest.ErrorOf(io.WriteString(p.keys, text+"\n")))
}

// commandTime limits a command in fake time, which would otherwise pass until the test binary times out.
const commandTime = 10 * time.Minute

// wait returns the result, and logs it for a test that fails.
func (p *process) wait() result {
	p.w.t.Helper()
	var exit int
	select {
	case exit = <-p.exit:
	case <-time.After(commandTime):
		p.w.t.Fatalf("%s does not end:\n%s", p.line, p.screen)
	}
	p.w.t.Logf("$ %s\n%s(exit %d)", p.line, p.screen, exit)
	return result{p.line, p.screen.String(), exit}
}

type terminal struct {
	io.Reader
	io.Writer
}

func (terminal) StandsForTerminal() {}

// screen collects output. It is safe for concurrent use.
type screen struct {
	mu   sync.Mutex
	text strings.Builder
}

func (s *screen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(p)
}

func (s *screen) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.String()
}
