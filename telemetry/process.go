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
	"syscall"
	"time"

	"paas/cluster/logline"
	"paas/internal/wait"
)

const (
	// Socket is the name of the process's socket in its directory.
	Socket = "telemetry.sock"
	// OnlyApps is the header that restricts a response to certain apps, with one value per app.
	OnlyApps = "Only-Apps"
	// AppsSince is the parameter that hides the older samples of apps, with one AppSince value per app.
	AppsSince = "paas_apps_since"

	// restartFirst and restartLimit are the first and the longest delay before a crashed process is restarted.
	restartFirst = 100 * time.Millisecond
	restartLimit = 30 * time.Second
	// After a process has run for stableTime, the delay is reset.
	stableTime = time.Minute
	// The process is killed if it has not exited closingLimit after it was asked to.
	closingLimit = 3 * time.Second
	// oomScoreAdj is the oom_score_adj with which the kernel kills this process before others.
	oomScoreAdj = "900"
)

// ErrDown means that the process does not respond. It is restarted immediately, and needs a moment to load its data.
var ErrDown = errors.New("the metrics and logs process is not responding")

// ErrFull means that the stores refuse writes, because the remaining disk space is reserved for the control plane.
var ErrFull = errors.New("the disk is full: writes are paused until space is freed")

// Config describes a Process.
type Config struct {
	// Command starts the stores. They run in the working directory Dir and listen on Socket until stdin is closed.
	Command []string
	Dir     string
	// MemoryBytes is the highest soft memory limit of the process, which gets it as GOMEMLIMIT.
	MemoryBytes int64
	Logger      *slog.Logger
}

// Process runs the stores and sends requests to them. Its methods are safe for concurrent use.
type Process struct {
	cfg    Config
	log    *slog.Logger
	dir    *os.File
	client *http.Client
	pid    atomic.Int64 // 0 while it is not running
	stderr *logline.Tail
	// capacity is from the last response to Write.
	capacity atomic.Pointer[Capacity]

	// Used only by Run.
	memoryBytes int64 // Config.MemoryBytes, unless shrink has lowered it
	oomKills    func() uint64
	lastOOM     time.Time
}

// New creates the directory. It starts nothing; call Run or Close.
func New(cfg Config) (*Process, error) {
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("create telemetry directory: %w", err)
	}
	dir, err := os.Open(cfg.Dir)
	if err != nil {
		return nil, fmt.Errorf("open telemetry directory: %w", err)
	}
	// Socket paths are limited to 107 bytes. The path through the open directory is short, however deep the directory
	// is.
	socket := filepath.Join("/proc/self/fd", strconv.Itoa(int(dir.Fd())), Socket)
	t := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}, MaxIdleConnsPerHost: 4, IdleConnTimeout: time.Minute}
	return &Process{cfg: cfg, log: cfg.Logger, dir: dir, client: &http.Client{Transport: t},
		stderr: &logline.Tail{MaxBytes: tailBytes}, memoryBytes: cfg.MemoryBytes, oomKills: countOOMKills}, nil
}

// Close releases the resources of New. After Run it does nothing.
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
	backoff, deaths := wait.Backoff{First: restartFirst, Limit: restartLimit}, 0
	for ctx.Err() == nil {
		began, kills := time.Now(), p.oomKills()
		err := p.runOnce(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if time.Since(began) > stableTime {
			backoff.Reset()
			deaths = 0
		}
		deaths++
		delay := backoff.Next()
		p.log.Warn("the metrics and logs process exited; restarting it", "err", err, "wait", delay, "said",
			exitLine(p.stderr.String()))
		if wasKilled(err) && p.oomKills() > kills {
			p.shrink(time.Now())
		}
		if deaths >= crashesBeforeQuarantine {
			if p.quarantineLogs() {
				deaths = 0
			}
		}
		_ = wait.Sleep(ctx, delay) // the loop checks ctx
	}
	return nil
}

// runOnce runs the process until it exits. When ctx ends, the process is asked to flush its data and exit.
func (p *Process) runOnce(ctx context.Context) error {
	c := exec.CommandContext(ctx, p.cfg.Command[0], p.cfg.Command[1:]...)
	c.Dir = p.cfg.Dir
	c.Env = append(os.Environ(), "GOMEMLIMIT="+strconv.FormatInt(p.memoryBytes, 10), "GOGC=50")
	p.stderr.Reset()
	c.Stderr = p.stderr
	life, err := c.StdinPipe() // closed when this process exits, however it exits
	if err != nil {
		return err
	}
	c.Cancel, c.WaitDelay = life.Close, closingLimit // then it is killed; the data that it received is on disk
	if err := c.Start(); err != nil {
		return err
	}
	if err := os.WriteFile("/proc/"+strconv.Itoa(c.Process.Pid)+"/oom_score_adj", []byte(oomScoreAdj), 0); err != nil {
		p.log.Debug("cannot set the OOM score of the metrics and logs process", "err", err)
	}
	p.pid.Store(int64(c.Process.Pid))
	defer p.pid.Store(0)
	return c.Wait()
}

// wasKilled reports whether err is that of a process that SIGKILL ended.
func wasKilled(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok {
		return false
	}
	status, ok := exit.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && status.Signal() == syscall.SIGKILL
}

// PID returns the process ID, or 0 if the process is not running.
func (p *Process) PID() int { return int(p.pid.Load()) }

// Request is a request to the stores.
type Request struct {
	Method, Path string
	Query        url.Values
	// OnlyApps restricts the response to metrics and logs of these apps. Nil means all apps.
	OnlyApps []string
	Body     io.Reader
}

// Do sends a request. A JSON response is returned whatever its status; any other response without a 2xx status is an
// error. The caller closes the body.
func (p *Process) Do(ctx context.Context, q Request) (*http.Response, error) {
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
	said, _ := io.ReadAll(io.LimitReader(resp.Body, 300)) // a partial message still helps
	_ = resp.Body.Close()
	if resp.StatusCode == http.StatusInsufficientStorage {
		return nil, fmt.Errorf("query telemetry store %s: %w", q.Path, ErrFull)
	}
	return nil, fmt.Errorf("query telemetry store %s: %s: %s", q.Path, resp.Status, said)
}

// Write stores an encoded Batch.
func (p *Process) Write(ctx context.Context, batch io.Reader) error {
	resp, err := p.Do(ctx, Request{Method: http.MethodPost, Path: "/samples", Body: batch})
	if err != nil {
		return err
	}
	if c, ok := CapacityOf(resp.Header); ok {
		p.recordCapacity(c)
	}
	return resp.Body.Close()
}

// WriteLines stores log lines, given as CBOR of []logline.Stream.
func (p *Process) WriteLines(ctx context.Context, lines io.Reader) error {
	resp, err := p.Do(ctx, Request{Method: http.MethodPost, Path: "/lines", Body: lines})
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// Newest returns the time of the newest stored batch in Unix ms, or 0 if there is none.
func (p *Process) Newest(ctx context.Context) (int64, error) {
	return p.number(ctx, Request{Method: http.MethodGet, Path: "/newest"})
}

// Fill adds samples that another server's stores exported, and returns how many were missing here.
func (p *Process) Fill(ctx context.Context, from io.Reader) (int64, error) {
	return p.number(ctx, Request{Method: http.MethodPost, Path: "/copy", Body: from})
}

// FillBlock adds a block of older metrics from another server's stores, and returns its start in Unix ms. It returns 0
// if there was no older block, or no room for it.
func (p *Process) FillBlock(ctx context.Context, from io.Reader) (int64, error) {
	return p.number(ctx, Request{Method: http.MethodPost, Path: "/block", Body: from})
}

// FillLines adds lines that a search of another server's stores returned, and returns how many were missing here.
func (p *Process) FillLines(ctx context.Context, from io.Reader) (int64, error) {
	return p.number(ctx, Request{Method: http.MethodPost, Path: "/found", Body: from})
}

func (p *Process) number(ctx context.Context, q Request) (int64, error) {
	resp, err := p.Do(ctx, q)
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
