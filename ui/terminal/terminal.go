package terminal

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"charm.land/cvt"
	"github.com/coder/websocket"
	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/services"
	"paas/ui/humanize"
	"paas/ui/web"
)

type terminalPage struct {
	App      *api.AppInfo
	Replicas []string
	Shown    string
}

func showTerminal(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	list, err := v.API.Processes(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	p := &terminalPage{App: a, Shown: v.Request.URL.Query().Get("replica")}
	for i := range list.Allocations {
		if x := &list.Allocations[i]; x.Desired == cluster.DesiredRun && x.Healthy() {
			p.Replicas = append(p.Replicas, x.Instance)
		}
	}
	if p.Shown == "" && len(p.Replicas) > 0 {
		p.Shown = p.Replicas[0]
	}
	page := v.AppView(a, "terminal", "Terminal", "/terminal")
	if a.Service != nil {
		page.Title, p.Shown = "Console · "+string(a.Name), string(a.Service.Process())
		return page.With("paas databases console "+string(a.Name), p), nil
	}
	page.Command, page.Body = "paas exec -a "+string(a.Name)+" "+p.Shown+" sh", p
	return page, nil
}

const (
	// frameEvery is the minimum interval between screen updates.
	frameEvery = 33 * time.Millisecond
	maxColumns = 300
	maxRows    = 200
	// scrollbackLines is also the number of lines that the script keeps.
	scrollbackLines = 2000
	// maxTyped limits the input that is buffered for a program that does not read, and maxFrame one message.
	maxTyped, maxFrame = 1 << 20, 32 << 10
)

// shell connects a program in a replica, a terminal emulator, and the browser that draws the emulator's screen.
type shell struct {
	conn *websocket.Conn
	// frames go to the program.
	frames chan mesh.Frame

	mu      sync.Mutex
	screen  *cvt.Emulator // guarded by mu, but for Read
	changed chan struct{} // capacity 1: the screen has changed

	sending sync.Mutex // taken before mu
	sent    []string   // the screen that the browser has; guarded by sending

	// A write to the emulator holds mu and blocks until Read consumes it. So the result of Read is buffered here until
	// the program reads it.
	inputs sync.Mutex
	typed  []byte        // guarded by inputs
	more   chan struct{} // capacity 1: typed has something
}

// terminal serves the WebSocket of a terminal.
func (h handler) terminal(w http.ResponseWriter, r *http.Request) {
	v, err := h.Authenticate(r)
	if err != nil {
		http.Error(w, "sign in first", http.StatusUnauthorized)
		return
	}
	conn, err := websocket.Accept(w, r, nil) // it rejects cross-origin requests
	if err != nil {
		return // Accept has sent the response
	}
	defer func() { _ = conn.CloseNow() }() // the close handshake is below
	g, ctx := errgroup.WithContext(r.Context())
	s := &shell{conn: conn, frames: make(chan mesh.Frame), screen: cvt.NewEmulator(80, 24),
		changed: make(chan struct{}, 1), more: make(chan struct{}, 1)}
	s.screen.SetScrollbackSize(scrollbackLines)
	conn.SetReadLimit(2 * maxTyped) // JSON escapes make a paste longer
	g.Go(func() error { return s.draw(ctx) })
	g.Go(func() error { return s.listen(ctx) })
	g.Go(s.readEmulator)
	g.Go(func() error { return s.forward(ctx) })
	g.Go(func() error {
		defer func() { _ = s.screen.Close() }() // stops readEmulator
		code, err := run(ctx, v, s)
		text := "The shell has exited."
		if err != nil {
			text = humanize.Sentence(err)
		}
		_ = s.sendUpdate(ctx, screenUpdate{Ended: text, Code: code}) // fails only if the browser has left
		return io.EOF
	})
	_ = g.Wait() // the result has been sent
	_ = conn.Close(websocket.StatusNormalClosure, "")
}

// run connects t to the client program of a database, or else to a shell in the replica that the URL names.
func run(ctx context.Context, v *web.Visit, t mesh.Terminal) (int, error) {
	a, err := v.App(ctx)
	if err != nil {
		return 0, err
	}
	in := mesh.ExecRequest{App: a.Name, Instance: v.Request.URL.Query().Get("replica"), Command: []string{"sh"}, TTY: true, Rows: 24, Cols: 80}
	if a.Service != nil && in.Instance == string(a.Service.Process()) {
		recipe, err := services.Find(a.Service.Kind)
		if err != nil {
			return 0, err
		}
		in.Command = recipe.Command(*a.Service, services.Console)
	}
	return v.API.Exec(ctx, in, t)
}

// Send writes the program's output to the emulator.
func (s *shell) Send(_ context.Context, f mesh.Frame) error {
	s.mu.Lock()
	_, err := s.screen.Write(f.Data)
	s.mu.Unlock()
	s.touch()
	return err
}

// Recv returns the program's next input.
func (s *shell) Recv(ctx context.Context) (mesh.Frame, error) {
	select {
	case f := <-s.frames:
		return f, nil
	case <-ctx.Done():
		return mesh.Frame{}, io.EOF
	}
}

func (s *shell) touch() {
	wait.Notify(s.changed)
}

func (s *shell) sendInput(ctx context.Context, f mesh.Frame) error {
	select {
	case s.frames <- f:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// readEmulator buffers the emulator's output for the program: encoded keys, and replies to the program's queries.
func (s *shell) readEmulator() error {
	buf := make([]byte, 4096)
	for {
		n, err := s.screen.Read(buf)
		if err != nil {
			return nil //nolint:nilerr // the shell has exited; its own goroutine reports that
		}
		s.inputs.Lock()
		if len(s.typed) < maxTyped {
			s.typed = append(s.typed, buf[:n]...)
		}
		s.inputs.Unlock()
		wait.Notify(s.more)
	}
}

// forward sends the buffered input to the program.
func (s *shell) forward(ctx context.Context) error {
	for {
		select {
		case <-s.more:
		case <-ctx.Done():
			return ctx.Err()
		}
		s.inputs.Lock()
		data := s.typed
		s.typed = nil
		s.inputs.Unlock()
		for part := range slices.Chunk(data, maxFrame) {
			if err := s.sendInput(ctx, mesh.Frame{Kind: mesh.FrameStdin, Data: part}); err != nil {
				return err
			}
		}
	}
}

// input is a message from the browser: typed or pasted text, a key by its DOM name, or the window's size.
type input struct {
	Text       string `json:"text"`
	Paste      string `json:"paste"`
	Key        string `json:"key"`
	Ctrl, Alt  bool
	Cols, Rows int
}

// keys maps the browser's key names to the emulator's codes.
func keys() map[string]rune {
	return map[string]rune{"Enter": cvt.KeyEnter, "Backspace": cvt.KeyBackspace, "Tab": cvt.KeyTab, "Escape": cvt.KeyEscape,
		"Delete": cvt.KeyDelete, "Insert": cvt.KeyInsert,
		"ArrowUp": cvt.KeyUp, "ArrowDown": cvt.KeyDown, "ArrowLeft": cvt.KeyLeft, "ArrowRight": cvt.KeyRight,
		"Home": cvt.KeyHome, "End": cvt.KeyEnd, "PageUp": cvt.KeyPgUp, "PageDown": cvt.KeyPgDown}
}

// pasted ends lines as the Enter key does. It removes escapes, with which a text could end a bracketed paste early.
var pasted = strings.NewReplacer("\r\n", "\r", "\n", "\r", "\x1b", "")

// listen reads from the browser.
func (s *shell) listen(ctx context.Context) error {
	codes := keys()
	for {
		_, data, err := s.conn.Read(ctx)
		if err != nil {
			return err
		}
		var in input
		if err := json.Unmarshal(data, &in); err != nil {
			return err
		}
		switch {
		case in.Cols > 0 && in.Rows > 0:
			cols, rows := min(in.Cols, maxColumns), min(in.Rows, maxRows)
			s.mu.Lock()
			resize(s.screen, cols, rows)
			s.mu.Unlock()
			if err := s.sendInput(ctx, mesh.Frame{Kind: mesh.FrameResize, Cols: uint16(cols), Rows: uint16(rows)}); err != nil {
				return err
			}
			s.touch()
		case in.Paste != "":
			s.mu.Lock()
			s.screen.Paste(pasted.Replace(in.Paste))
			s.mu.Unlock()
		case in.Key != "":
			key := cvt.KeyPressEvent{Code: codes[in.Key]}
			if key.Code == 0 && len(in.Key) == 1 {
				key.Code = rune(strings.ToLower(in.Key)[0])
			}
			if in.Ctrl {
				key.Mod |= cvt.ModCtrl
			}
			if in.Alt {
				key.Mod |= cvt.ModAlt
			}
			s.mu.Lock()
			s.screen.SendKey(key)
			s.mu.Unlock()
		default:
			s.mu.Lock()
			s.screen.SendText(in.Text)
			s.mu.Unlock()
		}
	}
}

// screenUpdate holds the HTML of the lines that changed since the last update.
type screenUpdate struct {
	Lines    map[int]string `json:"lines,omitempty"`
	Scrolled []string       `json:"scrolled,omitempty"` // the lines that have left the screen, the oldest first
	Rows     int            `json:"rows"`
	Ended    string         `json:"ended,omitempty"`
	Code     int            `json:"code,omitempty"`
}

// sendUpdate adds the changes of the screen to p, and sends it.
func (s *shell) sendUpdate(ctx context.Context, p screenUpdate) error {
	s.sending.Lock()
	defer s.sending.Unlock()
	s.mu.Lock()
	now := linesOf(s.screen)
	p.Scrolled = takeScrollback(s.screen)
	s.mu.Unlock()
	p.Rows, p.Lines = len(now), map[int]string{}
	for i, line := range now {
		if i >= len(s.sent) || s.sent[i] != line {
			p.Lines[i] = line
		}
	}
	s.sent = now
	data, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return s.conn.Write(ctx, websocket.MessageText, data)
}

// draw sends the screen when it has changed, thirty times a second at most.
func (s *shell) draw(ctx context.Context) error {
	for {
		select {
		case <-s.changed:
		case <-ctx.Done():
			return ctx.Err()
		}
		if err := s.sendUpdate(ctx, screenUpdate{}); err != nil {
			return err
		}
		if wait.Sleep(ctx, frameEvery) != nil {
			return ctx.Err()
		}
	}
}
