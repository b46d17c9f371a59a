package carrier

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// pauseTick is the interval at which the carrier reads the clock.
	pauseTick = 250 * time.Millisecond
	// minPause is the shortest gap between two ticks that counts as a pause of the host.
	minPause = time.Second
	// fenceDelay is the time that a database's supervisor gets after a pause to suspend the database.
	fenceDelay = 300 * time.Millisecond
	// probeTimeout is longer than a supervisor keeps a database suspended.
	probeTimeout = 3 * time.Minute
)

// pauseDetector notices that the host did not run for a while. The zero value is ready, and it is safe for
// concurrent use.
type pauseDetector struct {
	mu       sync.Mutex
	lastTick time.Time
	resumed  time.Time
}

// run reads the clock regularly until done is closed.
func (d *pauseDetector) run(done <-chan struct{}) {
	tick := time.NewTicker(pauseTick)
	defer tick.Stop()
	for {
		select {
		case <-done:
			return
		case <-tick.C:
			d.lastResume()
		}
	}
}

// lastResume returns the end of the latest pause, or the zero time. It reads the clock itself, because its caller
// may be the first goroutine to run after a pause.
func (d *pauseDetector) lastResume() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	// Only the wall clock advances while a machine is suspended. If it was merely set, that costs one probe.
	if gap := max(now.Sub(d.lastTick), now.Round(0).Sub(d.lastTick.Round(0))); gap >= minPause && !d.lastTick.IsZero() {
		d.resumed = now
	}
	d.lastTick = now
	return d.resumed
}

// fencedReader reads the responses of a database that has a standby.
//
// A primary whose host was paused may have been replaced. When the host resumes, the database runs for a moment
// before its supervisor sees the expired lease and suspends it. The reader holds responses from that moment until
// the database proves that it still runs.
type fencedReader struct {
	side
	pauses *pauseDetector
	// probe returns nil once the database runs, and an error if it has ended.
	probe func() error
	// verified is a time at which the database had its lease.
	verified time.Time
}

func newFencedReader(db side, pauses *pauseDetector, probe func() error) *fencedReader {
	pauses.lastResume()
	return &fencedReader{side: db, pauses: pauses, probe: probe, verified: time.Now().Add(-fenceDelay)}
}

func (r *fencedReader) Read(p []byte) (int, error) {
	n, err := r.side.Read(p)
	for n > 0 {
		resumed := r.pauses.lastResume()
		if !resumed.After(r.verified) {
			break
		}
		time.Sleep(time.Until(resumed.Add(fenceDelay)))
		r.verified = resumed
		if err := r.probe(); err != nil {
			return 0, err
		}
	}
	return n, err
}

// Conn is a TCP connection that can stop sending and still receive.
type Conn interface {
	net.Conn
	CloseWrite() error
	SetLinger(seconds int) error
}

// Fence wraps a connection to a database that has a standby, for callers that copy the bytes themselves. Reads are
// held as for Order.Fenced. The result must be closed.
func Fence(db *net.TCPConn) Conn {
	ctx, cancel := context.WithCancel(context.Background())
	pauses := new(pauseDetector)
	go pauses.run(ctx.Done())
	return fencedConn{db, newFencedReader(db, pauses, func() error { return probeDatabase(ctx, db) }), cancel}
}

type fencedConn struct {
	Conn
	reader *fencedReader
	cancel context.CancelFunc
}

func (c fencedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

func (c fencedConn) Close() error {
	c.cancel()
	return c.Conn.Close()
}

var errDatabaseEnded = errors.New("the database has stopped")

// probeDatabase waits until the server behind db handles a new connection. The kernel accepts connections for a
// suspended server too, but only a running one closes them.
func probeDatabase(ctx context.Context, db *net.TCPConn) error {
	conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", db.RemoteAddr().String())
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := errors.Join(conn.SetDeadline(time.Now().Add(probeTimeout)), conn.(*net.TCPConn).CloseWrite()); err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, conn); err != nil {
		return err
	}
	// The server may have been killed and started again as a standby. That has closed db.
	return withDescriptor(db, func(fd int) error {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if err == nil && info.State != unix.BPF_TCP_ESTABLISHED {
			return errDatabaseEnded
		}
		return err
	})
}
