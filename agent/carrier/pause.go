package carrier

import (
	"context"
	"errors"
	"io"
	"net"
	"time"

	"golang.org/x/sys/unix"

	"paas/internal/wait"
)

const (
	// minPause is the shortest pause of the host after which databases are probed.
	minPause = time.Second
	// fenceDelay is the time that a database's supervisor gets after a pause to suspend the database.
	fenceDelay = 300 * time.Millisecond
	// probeTimeout is longer than a supervisor keeps a database suspended.
	probeTimeout = 3 * time.Minute
)

// fencedReader reads the responses of a database that has a standby.
//
// A primary whose host was paused may have been replaced. When the host resumes, the database runs for a moment
// before its supervisor sees the expired lease and suspends it. The reader holds responses from that moment until
// the database proves that it still runs.
type fencedReader struct {
	side
	pauses *wait.PauseDetector
	// probe returns nil once the database runs, and an error if it has ended.
	probe func() error
	// verified is a time at which the database had its lease.
	verified time.Time
}

func newFencedReader(db side, pauses *wait.PauseDetector, probe func() error) *fencedReader {
	pauses.LastResume()
	return &fencedReader{side: db, pauses: pauses, probe: probe, verified: time.Now().Add(-fenceDelay)}
}

func (r *fencedReader) Read(p []byte) (int, error) {
	n, err := r.side.Read(p)
	for n > 0 {
		resumed := r.pauses.LastResume()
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
	pauses := wait.NewPauseDetector(minPause)
	go pauses.Run(ctx.Done())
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
