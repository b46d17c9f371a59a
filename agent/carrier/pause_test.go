package carrier

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"paas/internal/wait"
)

// responses is a database that always has a byte to send.
type responses struct{ side }

func (responses) Read([]byte) (int, error) { return 1, nil }

func TestResponsesAreHeldAfterAPause(t *testing.T) {
	for name, c := range map[string]struct {
		idle, pause time.Duration
		probeErr    error
		probes      int
		held        time.Duration
	}{
		"idle connection":  {idle: time.Hour},
		"short stall":      {pause: minPause / 2},
		"still primary":    {pause: 10 * time.Second, probes: 1, held: fenceDelay},
		"replaced primary": {pause: 10 * time.Second, probeErr: errDatabaseEnded, probes: 1, held: fenceDelay},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				pauses := wait.NewPauseDetector(minPause)
				probes, paused := 0, make(chan struct{})
				r := newFencedReader(responses{}, pauses, func() error { probes++; return c.probeErr })
				go pauses.Run(paused)
				time.Sleep(c.idle)
				close(paused)
				time.Sleep(c.pause)

				start := time.Now()
				n, err := r.Read(make([]byte, 1))
				if !errors.Is(err, c.probeErr) || (n == 1) != (err == nil) || time.Since(start) != c.held {
					t.Errorf("Read = %d, %v after %v; want error %v after %v", n, err, time.Since(start), c.probeErr, c.held)
				}
				if err == nil {
					_, _ = r.Read(make([]byte, 1))
				}
				if probes != c.probes {
					t.Errorf("%d probes, want %d", probes, c.probes)
				}
			})
		})
	}
}

func TestOnlyConnectionsFromRightAfterAPauseAreProbed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pauses := wait.NewPauseDetector(minPause)
		pauses.LastResume()
		time.Sleep(time.Minute)
		for _, want := range []error{errDatabaseEnded, nil} {
			r := newFencedReader(responses{}, pauses, func() error { return errDatabaseEnded })
			if _, err := r.Read(make([]byte, 1)); !errors.Is(err, want) {
				t.Errorf("Read: %v, want %v", err, want)
			}
		}
	})
}

func TestProbeSucceedsOnlyIfTheSameServerRuns(t *testing.T) {
	for name, c := range map[string]struct {
		killed, restarted bool
	}{"resumed": {}, "killed": {killed: true}, "restarted": {restarted: true}} {
		t.Run(name, func(t *testing.T) {
			l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			accept := func() *net.TCPConn {
				conn, err := l.AcceptTCP()
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = conn.Close() })
				return conn
			}
			db, err := net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
			if err != nil {
				t.Fatal(err)
			}
			defer db.Close()
			session, result := accept(), make(chan error, 1)
			go func() { result <- probeDatabase(t.Context(), db) }()
			probe := accept()
			if c.restarted {
				_ = session.Close()
				_, _ = io.Copy(io.Discard, db) // until the close has arrived
			}
			if c.killed {
				reset(probe)
			} else {
				_, _ = io.Copy(io.Discard, probe)
				_ = probe.Close()
			}
			if err := <-result; (err != nil) != (c.killed || c.restarted) || errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("probeDatabase: %v", err)
			}
		})
	}
}
