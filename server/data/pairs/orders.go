package pairs

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/services/failover"
)

const (
	// orderEvery is the interval between orders or renewals. quickOrderEvery applies while writes wait for a failover.
	orderEvery      = time.Second
	quickOrderEvery = 150 * time.Millisecond
	// shellTime bounds the wait for a member's shell on hosts of normal speed. Another one replaces it then.
	shellTime = 10 * time.Second
)

var errChanged = errors.New("the pair has changed")

// shell is a connection to obey.sh in one member. The first request starts it.
type shell struct {
	member    cluster.ProcessType
	conn      net.Conn
	responses *bufio.Reader
	start     func()
}

func (s *shell) roundTrip(p *cluster.Pair, line string) (string, error) {
	s.start()
	_ = s.conn.SetDeadline(time.Now().Add(failover.Scale(p, shellTime))) // a closed pipe fails the write, too
	if _, err := fmt.Fprintln(s.conn, line); err != nil {
		return "", err
	}
	response, err := s.responses.ReadSlice('\n')
	return string(response), err
}

// connect runs talk with one shell after another until ctx ends.
func (w *Watcher) connect(ctx context.Context, t cluster.ProcessType, command []string, talk func(context.Context, *shell)) {
	for ok := true; ok; ok = wait.Sleep(ctx, quickOrderEvery) == nil {
		member := w.cfg.Store.State().Member(w.name, t)
		if member == nil {
			continue
		}
		session, cancel := context.WithCancel(ctx)
		ours, theirs := net.Pipe()
		var running sync.WaitGroup
		talk(session, &shell{member: t, conn: ours, responses: bufio.NewReader(ours), start: sync.OnceFunc(func() {
			running.Go(func() {
				defer theirs.Close()
				_, _ = w.cfg.Exec(session, member, command, &mesh.Bytes{In: theirs, Out: theirs}) // any end counts as silence
			})
		})})
		cancel()
		_ = ours.Close() // never fails
		running.Wait()
	}
}

// giveOrders repeats a member's order until its shell ends or is silent.
func (w *Watcher) giveOrders(ctx context.Context, s *shell) {
	for confirmed := int64(0); ctx.Err() == nil; {
		app := w.paired(w.cfg.Store.State())
		if app == nil {
			return
		}
		order := failover.StandbyOrder(app.Pair)
		if s.member == app.Service.Process() {
			order = failover.PrimaryOrder(app.Pair)
		}
		if order.Role == failover.Leased && confirmed != order.Version { // it needs the lease as soon as it has the role
			if err := w.grant(ctx, s, app); errors.Is(err, errChanged) {
				continue
			} else if err != nil {
				return
			}
		}
		response, err := s.roundTrip(app.Pair, order.String())
		if err != nil {
			return
		}
		confirmed = order.Version
		w.cfg.Log.Debug("database responded", "app", string(w.name), "process", string(s.member), "order",
			order.String(), "response", response)
		w.note(s.member, func(m failover.Member) failover.Member {
			return m.Observe(failover.ReadStatus(response), order.Version, time.Now())
		})
		wait := orderEvery
		if app.Pair.Phase.ChangesPrimary() {
			wait = failover.Scale(app.Pair, quickOrderEvery)
		}
		w.awaitChange(ctx, app.Pair, wait)
	}
}

// renewLease renews the lease while the member is the primary. It has a shell of its own, so that a slow query does
// not delay it. In phases without a lease it only measures the round trip.
func (w *Watcher) renewLease(ctx context.Context, s *shell) {
	for used := false; ctx.Err() == nil; used = true {
		app := w.paired(w.cfg.Store.State())
		if app == nil {
			return
		}
		if s.member != app.Service.Process() {
			w.awaitChange(ctx, app.Pair, time.Minute)
			return
		}
		began, err := time.Now(), error(nil)
		if failover.Grants(app.Pair.Phase) {
			err = w.grant(ctx, s, app)
		} else {
			_, err = s.roundTrip(app.Pair, failover.AskClock)
		}
		if errors.Is(err, errChanged) {
			continue
		} else if err != nil {
			return
		}
		took := time.Since(began)
		if !used { // the first request waits for the shell to start
			took = 0
		}
		w.note(s.member, func(m failover.Member) failover.Member { return m.Renewed(took, time.Now()) })
		w.awaitChange(ctx, app.Pair, orderEvery)
	}
}

// grant renews the lease once. The order of its steps makes that safe: the lease starts at a reading of the member's
// clock, the grant is noted after that, and then a majority confirms this leader and the record.
func (w *Watcher) grant(ctx context.Context, s *shell, app *cluster.App) error {
	response, err := s.roundTrip(app.Pair, failover.AskClock)
	if err != nil {
		return err
	}
	clock, err := failover.ReadClock(response)
	if err != nil {
		return err
	}
	w.note(s.member, func(m failover.Member) failover.Member { return m.Granting(time.Now()) })
	st, err := w.cfg.Store.Read(ctx)
	if err != nil {
		return err
	}
	if now := w.paired(st); now == nil || now.Pair.Version != app.Pair.Version {
		return errChanged
	}
	_, err = s.roundTrip(app.Pair, failover.Grant(clock))
	return err
}

// awaitChange waits until the pair's record differs from p, at most for d.
func (w *Watcher) awaitChange(ctx context.Context, p *cluster.Pair, d time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	for {
		st := w.cfg.Store.State()
		if app := w.paired(st); app == nil || app.Pair.Version != p.Version {
			return
		}
		if !wait.For(ctx, w.cfg.Store.AppChanged(st, w.name)) {
			return
		}
	}
}
