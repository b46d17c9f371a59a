package alerts

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"time"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/notify"
	"paas/store/command"
	"paas/wait"
)

const (
	// letterTime bounds sending one message. With writing it down it has to fit into
	// alertsEvery: the next leader sends what is not written down by then.
	letterTime = 8 * time.Second
	// longestWait is between two attempts to reach a target that does not answer.
	longestWait = 10 * time.Minute
)

// courier tells targets of alerts, and writes down what they were told. A message that was
// begun is finished even if this server loses the lead meanwhile: the next leader is told
// that it was sent.
type courier struct {
	*control.Plane
	peers   *control.Peering
	sender  *notify.Sender
	letters chan scheduler.News

	mu    sync.Mutex
	waits map[cluster.TargetName]*retryState // guarded by mu
}

// retryState says why a target gets nothing at the moment.
type retryState struct {
	busy     bool // a message is on its way
	failures int  // in a row
	until    time.Time
	why      string // it did not take the last one; "" if it did
}

// post hands over what targets have yet to be told.
func (c *courier) post(ctx context.Context, all []scheduler.News, now time.Time) {
	for _, n := range all {
		if !c.begin(n.Target.Name, now) {
			continue
		}
		select {
		case c.letters <- n:
		case <-ctx.Done():
			c.end(n.Target.Name, nil, now)
		}
	}
}

// begin is false while a target is busy, or did not answer a moment ago.
func (c *courier) begin(name cluster.TargetName, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.waits[name]
	if w == nil {
		w = &retryState{}
		c.waits[name] = w
	}
	if w.busy || now.Before(w.until) {
		return false
	}
	w.busy = true
	return true
}

func (c *courier) end(name cluster.TargetName, err error, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.waits[name]
	if err == nil {
		*w = retryState{}
		return
	}
	w.busy, w.why = false, err.Error()
	w.until = now.Add(min(alertsEvery<<min(w.failures, 6), longestWait))
	w.failures++
}

// retry lets a target be told at once that did not answer before: it was changed, or did now.
func (c *courier) retry(name cluster.TargetName) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if w := c.waits[name]; w != nil {
		*w = retryState{busy: w.busy}
	}
}

// Run sends messages until ctx ends, and finishes those that are on their way.
func (c *courier) Run(ctx context.Context) error {
	var sending sync.WaitGroup
	defer sending.Wait()
	for {
		select {
		case n := <-c.letters:
			sending.Go(func() { c.deliver(ctx, n) })
		case <-ctx.Done():
			return nil
		}
	}
}

// deliver sends one message and writes down that it was sent.
func (c *courier) deliver(ctx context.Context, n scheduler.News) {
	st := c.Store.State()
	_, err := c.send(ctx, n.Target, c.letter(st, n.Begun, n.Ended))
	if err != nil {
		c.Log.Warn("a target was not told of alerts and is told again later", "target", string(n.Target.Name), "err", err)
	} else {
		note := command.NoteAlertsTold{By: command.By{Actor: "alerts", At: time.Now().UTC()}, Target: n.Target.Name}
		for _, a := range n.Begun {
			note.Begun = append(note.Begun, a.ID)
		}
		for _, a := range n.Ended {
			note.Ended = append(note.Ended, a.ID)
		}
		c.note(ctx, note)
	}
	c.end(n.Target.Name, err, time.Now())
}

func (c *courier) letter(st *cluster.State, begun, ended []*cluster.Alert) notify.Letter {
	return notify.Letter{Cluster: st.Settings().ID, Domain: st.Settings().Domain, At: time.Now().UTC(), Begun: begun, Ended: ended}
}

// send lasts no longer than letterTime, also when ctx ends: half a message may have arrived.
func (c *courier) send(ctx context.Context, t *cluster.AlertTarget, l notify.Letter) (string, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), letterTime)
	defer cancel()
	plain, err := c.Sealer.Open(t.Access, TargetPurpose(t.Name))
	if err != nil {
		return "", err
	}
	var a notify.Access
	if err := json.Unmarshal(plain, &a); err != nil {
		return "", fmt.Errorf("read how target %s is reached: %w", t.Name, err)
	}
	return c.sender.Send(ctx, t.Kind, a, l)
}

// TargetPurpose binds a target's sealed address to its name.
func TargetPurpose(name cluster.TargetName) string { return "alert-target/" + string(name) }

// note writes down what a target was told, here or at the server that leads now. It goes on
// until one of them has it, or until a moment after this server is told to stop.
func (c *courier) note(ctx context.Context, told command.NoteAlertsTold) {
	for failures := 1; ; failures++ {
		err := c.noteOnce(ctx, told)
		if err == nil {
			return
		}
		if ctx.Err() != nil && failures > 5 {
			c.Log.Warn("what a target was told of alerts was not written down: it may be told again", "target", string(told.Target), "err", err)
			return
		}
		_ = wait.Sleep(context.WithoutCancel(ctx), wait.Backoff(failures)) // it does not end early
	}
}

func (c *courier) noteOnce(ctx context.Context, told command.NoteAlertsTold) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	leader, ok := c.Store.Leader()
	if !ok || leader == c.Self {
		_, err := c.Store.Propose(ctx, told)
		return err
	}
	text, err := json.Marshal(told)
	if err != nil {
		return fmt.Errorf("encode what a target was told: %w", err)
	}
	resp, err := c.peers.Request(ctx, leader, http.MethodPost, "/alerts/told", bytes.NewReader(text))
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// serveTold writes down what another server told a target before this one came to lead.
func (c *courier) serveTold(w http.ResponseWriter, r *http.Request) {
	var told command.NoteAlertsTold
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<20)).Decode(&told)
	if err == nil {
		_, err = c.Store.Propose(r.Context(), told)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
