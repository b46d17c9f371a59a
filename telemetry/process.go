package telemetry

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"
)

const (
	// Socket is the name of the process's socket in its directory.
	Socket = "telemetry.sock"
	// OnlyApps is the header that limits an answer to apps: one value for each.
	OnlyApps = "Only-Apps"
	// AppsSince is the parameter that hides the older samples of apps: one value of AppSince for each.
	AppsSince = "paas_apps_since"

	// restartFirst and restartLimit are between two starts of a process that dies.
	restartFirst = 100 * time.Millisecond
	restartLimit = 30 * time.Second
	// After a process has run for soundTime, the next restart is quick again.
	soundTime = time.Minute
	// The process is killed if it has not ended closingLimit after it was asked to.
	closingLimit = 3 * time.Second
	// takeFirst tells the kernel to end this process before others when memory runs out.
	takeFirst = "900"
)

// ErrDown says that the process does not answer. It is started again at once, and needs a
// moment to read what it kept.
var ErrDown = errors.New("the process that keeps measurements does not answer")

// ErrFull says that the stores write nothing, because the rest of the disk is for the control plane.
var ErrFull = errors.New("the disk is full: nothing is written until some of it is free again")

// Config describes a Process.
type Config struct {
	// Command starts the stores in the working directory Dir, listening on Socket, until
	// stdin ends.
	Command []string
	Dir     string
	// MemoryBytes is the soft memory limit of the process.
	MemoryBytes int64
	Logger      *slog.Logger
}

// Process runs the stores and asks them. Its methods are safe for concurrent use.
type Process struct {
	cfg    Config
	log    *slog.Logger
	dir    *os.File
	client *http.Client
	pid    atomic.Int64 // 0: it does not run
	errors *lastWords
}

// New makes the directory. It starts nothing: call Run, or Close.
func New(cfg Config) (*Process, error) {
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("make the directory of measurements: %w", err)
	}
	dir, err := os.Open(cfg.Dir)
	if err != nil {
		return nil, fmt.Errorf("open the directory of measurements: %w", err)
	}
	// Through the open directory the path is short, however deep the data lies: sockets
	// have paths of at most 107 bytes.
	socket := filepath.Join("/proc/self/fd", strconv.Itoa(int(dir.Fd())), Socket)
	t := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}, MaxIdleConnsPerHost: 4, IdleConnTimeout: time.Minute}
	return &Process{cfg: cfg, log: cfg.Logger, dir: dir, client: &http.Client{Transport: t}, errors: &lastWords{}}, nil
}

// Close gives back what New opened. After Run it does nothing.
func (p *Process) Close() error {
	p.client.CloseIdleConnections()
	if err := p.dir.Close(); err != nil && !errors.Is(err, os.ErrClosed) {
		return err
	}
	return nil
}

// Run keeps the process running until ctx ends.
func (p *Process) Run(ctx context.Context) error {
	defer p.Close()
	wait, deaths := restartFirst, 0
	for ctx.Err() == nil {
		began := time.Now()
		err := p.once(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if time.Since(began) > soundTime {
			wait, deaths = restartFirst, 0
		}
		deaths++
		p.log.Warn("the process that keeps measurements ended and is started again", "err", err, "wait", wait, "said", p.errors.last())
		if deaths >= deathsBeforeCure {
			if p.cure() {
				deaths = 0
			}
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
		wait = min(2*wait, restartLimit)
	}
	return nil
}

// once runs the process until it ends. When ctx ends, it is asked to end, and writes down
// what it has.
func (p *Process) once(ctx context.Context) error {
	c := exec.CommandContext(ctx, p.cfg.Command[0], p.cfg.Command[1:]...)
	c.Dir = p.cfg.Dir
	c.Env = append(os.Environ(), "GOMEMLIMIT="+strconv.FormatInt(p.cfg.MemoryBytes, 10), "GOGC=50")
	p.errors.forget()
	c.Stderr = p.errors
	life, err := c.StdinPipe() // ends with this process, in whatever way it ends
	if err != nil {
		return err
	}
	c.Cancel, c.WaitDelay = life.Close, closingLimit // then it is killed: what it was given is on the disk
	if err := c.Start(); err != nil {
		return err
	}
	if err := os.WriteFile("/proc/"+strconv.Itoa(c.Process.Pid)+"/oom_score_adj", []byte(takeFirst), 0); err != nil {
		p.log.Debug("the kernel was not told to end this process first", "err", err)
	}
	p.pid.Store(int64(c.Process.Pid))
	defer p.pid.Store(0)
	return c.Wait()
}

// PID is the process's; 0 if none runs.
func (p *Process) PID() int { return int(p.pid.Load()) }

// Question is a request to the stores.
type Question struct {
	Method, Path string
	Query        url.Values
	// OnlyApps limits the answer to measurements and lines of these apps; nil: all.
	OnlyApps []string
	Body     io.Reader
}

// Ask sends a request. An answer to a question is returned, whatever its status; else what
// is no 2xx is an error. The caller closes the body.
func (p *Process) Ask(ctx context.Context, q Question) (*http.Response, error) {
	u := url.URL{Scheme: "http", Host: "telemetry", Path: q.Path, RawQuery: q.Query.Encode()}
	req, err := http.NewRequestWithContext(ctx, q.Method, u.String(), q.Body)
	if err != nil {
		return nil, err
	}
	req.Header[OnlyApps] = q.OnlyApps
	resp, err := p.client.Do(req)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrDown, err)
	case resp.StatusCode/100 == 2 || resp.Header.Get("Content-Type") == "application/json":
		return resp, nil
	}
	said, _ := io.ReadAll(io.LimitReader(resp.Body, 300)) // what there is of it helps
	_ = resp.Body.Close()
	if resp.StatusCode == http.StatusInsufficientStorage {
		return nil, fmt.Errorf("ask the stores for %s: %w", q.Path, ErrFull)
	}
	return nil, fmt.Errorf("ask the stores for %s: %s: %s", q.Path, resp.Status, said)
}

// Write stores an encoded Batch.
func (p *Process) Write(ctx context.Context, batch io.Reader) error {
	resp, err := p.Ask(ctx, Question{Method: http.MethodPost, Path: "/samples", Body: batch})
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// WriteLines stores lines: CBOR of []cluster.OutputStream.
func (p *Process) WriteLines(ctx context.Context, lines io.Reader) error {
	resp, err := p.Ask(ctx, Question{Method: http.MethodPost, Path: "/lines", Body: lines})
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// Newest is the time of the newest batch that is stored, in Unix ms; 0 if there is none.
func (p *Process) Newest(ctx context.Context) (int64, error) {
	return p.number(ctx, Question{Method: http.MethodGet, Path: "/newest"})
}

// Fill adds what another server's stores gave of a time, and returns how many samples were
// missing.
func (p *Process) Fill(ctx context.Context, from io.Reader) (int64, error) {
	return p.number(ctx, Question{Method: http.MethodPost, Path: "/copy", Body: from})
}

// FillBlock adds a block of older measurements that another server's stores gave, and returns
// where it begins, in Unix ms; 0 if no older one is to be had, or kept.
func (p *Process) FillBlock(ctx context.Context, from io.Reader) (int64, error) {
	return p.number(ctx, Question{Method: http.MethodPost, Path: "/block", Body: from})
}

// FillLines adds lines that a search of another server's stores returned.
func (p *Process) FillLines(ctx context.Context, from io.Reader) (int64, error) {
	return p.number(ctx, Question{Method: http.MethodPost, Path: "/found", Body: from})
}

func (p *Process) number(ctx context.Context, q Question) (int64, error) {
	resp, err := p.Ask(ctx, q)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, 32))
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(string(text), 10, 64)
}

// AppSince returns a value of the parameter AppsSince.
func AppSince(app string, since time.Time) string {
	return fmt.Sprintf("%s.%d", app, since.UnixMilli())
}
