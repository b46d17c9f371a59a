package pairs

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/data/writecheck"
	"paas/store/command"
)

// bench is the state and both members of a pair that is in step.
type bench struct {
	mu       sync.Mutex
	state    *cluster.State
	changed  chan struct{}
	deposed  bool          // a majority no longer confirms this leader
	slow     time.Duration // of the primary's status
	silent   bool          // the primary
	grants   []time.Time
	proposed []command.MovePair
}

func watch(t *testing.T) *bench {
	service := cluster.Service{Kind: "postgres", Version: "17"}
	d := (&cluster.State{}).Draft(1)
	d.PutApp(cluster.App{Name: "db", Service: &service, Pair: &cluster.Pair{Phase: cluster.PairInSync, Version: 1}})
	d.PutAllocation(cluster.Allocation{ID: "a-1", App: "db", Type: service.Process(), Desired: cluster.DesiredRun})
	d.PutAllocation(cluster.Allocation{ID: "a-2", App: "db", Type: service.Standby(), Desired: cluster.DesiredRun})
	b := &bench{state: d.State(), changed: make(chan struct{})}
	go New(Config{Store: b, Log: slog.New(slog.DiscardHandler), Checks: &writecheck.Results{}, Exec: b.exec}, "db").Run(t.Context())
	time.Sleep(10 * time.Second)
	return b
}

func (b *bench) with(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f()
}

func (b *bench) State() (st *cluster.State) {
	b.with(func() { st = b.state })
	return st
}

func (b *bench) AppChanged(*cluster.State, cluster.AppName) (c <-chan struct{}) {
	b.with(func() { c = b.changed })
	return c
}

func (b *bench) Timeouts() (present, calm time.Duration) { return time.Second, time.Second }

func (b *bench) Read(context.Context) (st *cluster.State, err error) {
	b.with(func() {
		st = b.state
		if b.deposed {
			err = errors.New("not the leader")
		}
	})
	return st, err
}

func (b *bench) Propose(_ context.Context, c command.Command) (command.Outcome, error) {
	b.with(func() {
		move := c.(command.MovePair)
		found, _ := b.state.App("db")
		app, d := *found, b.state.Draft(b.state.Index()+1)
		app.Pair = app.Pair.Moved(move.Phase, move.At, 0)
		if move.Phase == cluster.PairPromoting {
			app.Pair = nil // the test ends here
		}
		d.PutApp(app)
		close(b.changed)
		b.state, b.changed, b.proposed = d.State(), make(chan struct{}), append(b.proposed, move)
	})
	return command.Outcome{}, nil
}

func (b *bench) exec(ctx context.Context, member *cluster.Allocation, _ []string, t mesh.Terminal) (int, error) {
	streams := t.(*mesh.Bytes)
	for lines := bufio.NewScanner(streams.In); lines.Scan(); {
		response, delay := "0 standby 10 no", time.Duration(0)
		b.with(func() {
			switch word, _, _ := strings.Cut(lines.Text(), " "); {
			case member.ID == "a-2":
			case b.silent:
				delay = time.Hour
			case word == "order":
				response, delay = "0 primary 10 yes", b.slow
			case word == "grant":
				response, b.grants = "0", append(b.grants, time.Now())
			default:
				response = "0 1000"
			}
		})
		if wait.Sleep(ctx, delay) != nil {
			break
		}
		fmt.Fprintln(streams.Out, response)
	}
	return 0, nil
}

func TestASlowStatusDoesNotDelayTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := watch(t)
		b.with(func() { b.slow, b.grants = 8*time.Second, nil })
		time.Sleep(30 * time.Second)
		b.with(func() {
			if len(b.grants) < 29 || len(b.proposed) > 0 {
				t.Errorf("%d leases in 30 s, and the steps %+v", len(b.grants), b.proposed)
			}
		})
	})
}

func TestADeposedLeaderGrantsNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := watch(t)
		synctest.Wait()
		b.with(func() { b.deposed, b.grants = true, nil })
		time.Sleep(30 * time.Second)
		b.with(func() {
			if len(b.grants) > 0 {
				t.Errorf("%d leases", len(b.grants))
			}
		})
	})
}

func TestPromotionWaitsForTheLastLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := watch(t)
		b.with(func() { b.silent = true })
		time.Sleep(30 * time.Second)
		b.with(func() {
			if len(b.proposed) != 2 || b.proposed[1].Phase != cluster.PairPromoting {
				t.Fatalf("the steps are %+v", b.proposed)
			}
			if after := b.proposed[1].At.Sub(b.grants[len(b.grants)-1]); after < cluster.PairLease || after > 6*time.Second {
				t.Errorf("the standby was promoted %s after the last lease", after)
			}
		})
	})
}
