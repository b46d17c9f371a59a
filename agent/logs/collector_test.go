package logs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/internal/wait"
)

// fakeLog is an engine's log of one container.
type fakeLog struct {
	mu    sync.Mutex
	lines []engine.Entry
	ended bool
	grown chan struct{}
}

func newFakeLog() *fakeLog { return &fakeLog{grown: make(chan struct{})} }

func (p *fakeLog) change(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	close(p.grown)
	p.grown = make(chan struct{})
}

func (p *fakeLog) print(n int) {
	p.change(func() {
		for range n {
			i := len(p.lines)
			p.lines = append(p.lines, engine.Entry{At: time.Unix(1000, int64(i)), Text: fmt.Sprint("line ", i)})
		}
	})
}

func (p *fakeLog) Logs(ctx context.Context, _ string, q engine.LogQuery, line func(engine.Entry) error) error {
	for at := 0; ; {
		p.mu.Lock()
		lines, ended, grown := p.lines[at:], p.ended, p.grown
		p.mu.Unlock()
		for _, l := range lines {
			at++
			if !l.At.After(q.Since) {
				continue
			}
			if err := line(l); err != nil {
				return err
			}
		}
		if ended {
			return nil
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// fakeServer is the servers' side.
type fakeServer struct {
	mu    sync.Mutex
	down  bool
	bad   int // parts that it cannot read
	texts []string
	news  chan struct{}
}

func (k *fakeServer) take(_ context.Context, lines []byte) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.down {
		return errors.New("no server answers")
	}
	if k.bad > 0 {
		k.bad--
		return cluster.Invalid("output", "the output cannot be read")
	}
	var streams []logline.Stream
	if err := cbor.Unmarshal(lines, &streams); err != nil {
		return err
	}
	for _, s := range streams {
		for _, l := range s.Lines {
			k.texts = append(k.texts, metric.Label(append(slices.Clone(s.Labels), l.Fields...), "instance")+" "+l.Text)
		}
	}
	wait.Notify(k.news)
	return nil
}

// await waits until n lines were kept.
func (k *fakeServer) await(t *testing.T, n int) []string {
	t.Helper()
	var texts []string
	await.True(t, fmt.Sprintf("%d lines are stored", n), func() bool {
		k.mu.Lock()
		defer k.mu.Unlock()
		texts = slices.Clone(k.texts)
		return len(texts) >= n
	})
	return texts
}

func startCollector(t *testing.T, dir string, p *fakeLog, k *fakeServer) (*Collector, func()) {
	t.Helper()
	o, err := New(Config{Dir: dir, Source: p, Send: k.take, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return o, fixture.Start(t, o.Run)
}

// TestLogsArriveOnce: also when servers and the agent were away meanwhile.
func TestLogsArriveOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, p, k := t.TempDir(), newFakeLog(), &fakeServer{news: make(chan struct{}, 1)}
		a := mesh.Assignment{App: "blog", Type: "web", Slot: 1, Release: 3}
		o, stop := startCollector(t, dir, p, k)
		p.print(10)
		o.Follow(a, "c-1")
		o.Follow(a, "c-1")
		k.await(t, 10)
		k.mu.Lock()
		k.down = true
		k.mu.Unlock()
		p.print(10)
		stop() // the agent is upgraded while no server is reachable
		p.print(10)
		k.mu.Lock()
		k.down = false
		k.mu.Unlock()
		o, stop = startCollector(t, dir, p, k)
		defer stop()
		o.Follow(a, "c-1")
		k.await(t, 30)
		p.print(10)
		p.change(func() { p.ended = true })
		o.Finish(t.Context(), a, "c-1")
		o.Finish(t.Context(), a, "c-1") // it could not be removed at first
		o.Forget("c-1")
		texts := k.await(t, 40)
		for i, text := range texts {
			if want := fmt.Sprint("web.1 line ", i); text != want {
				t.Fatalf("line %d is %q, want %q; all: %q", i, text, want, texts)
			}
		}
		if len(texts) != 40 {
			t.Errorf("%d lines of 40", len(texts))
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		if len(o.readers)+len(o.read) != 0 {
			t.Errorf("a removed container is remembered: %v %v", o.readers, o.read)
		}
	})
}

// TestRejectedBatchBlocksNoOther: the next lines arrive.
func TestRejectedBatchBlocksNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, k := newFakeLog(), &fakeServer{news: make(chan struct{}, 1), bad: 1}
		o, stop := startCollector(t, t.TempDir(), p, k)
		defer stop()
		p.print(1)
		o.Follow(mesh.Assignment{App: "blog", Type: "web", Slot: 1}, "c-1")
		await.True(t, "the batch to be refused", func() bool {
			k.mu.Lock()
			defer k.mu.Unlock()
			return k.bad == 0
		})
		p.print(1)
		if texts := k.await(t, 1); fmt.Sprint(texts) != "[web.1 line 1]" {
			t.Errorf("kept %q", texts)
		}
	})
}

// TestLogsOfARestartedContainerAreRead: "docker restart" starts the same one again.
func TestLogsOfARestartedContainerAreRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, k, a := newFakeLog(), &fakeServer{news: make(chan struct{}, 1)}, mesh.Assignment{App: "blog", Type: "web", Slot: 1}
		o, stop := startCollector(t, t.TempDir(), p, k)
		defer stop()
		p.print(3)
		p.change(func() { p.ended = true })
		o.Finish(t.Context(), a, "c-1")
		k.await(t, 3)
		p.change(func() { p.ended = false })
		o.Follow(a, "c-1")
		p.print(2)
		if texts := k.await(t, 5); fmt.Sprint(texts) != "[web.1 line 0 web.1 line 1 web.1 line 2 web.1 line 3 web.1 line 4]" {
			t.Errorf("kept %q", texts)
		}
	})
}

// Lines that the spool cannot take in time stay in Docker's log.
func TestReadersWaitForTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newFakeLog()
		o, err := New(Config{Dir: t.TempDir(), Source: p, Send: nil, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		defer o.spool.close()
		const lines = 2 * maxBatchBytes / engine.MaxLogText
		p.change(func() {
			for i := range lines {
				p.lines = append(p.lines, engine.Entry{At: time.Unix(1000, int64(i)), Text: strings.Repeat("x", engine.MaxLogText)})
			}
			p.ended = true
		})
		o.Follow(mesh.Assignment{App: "blog", Type: "web", Slot: 1}, "c-1")
		r := o.pending[0]
		go o.readContainer(t.Context(), r)
		synctest.Wait()
		if o.size <= maxBatchBytes || o.size > maxBatchBytes+2*engine.MaxLogText {
			t.Errorf("%d bytes are gathered while the disk takes none, want about %d", o.size, maxBatchBytes)
		}
		for range 3 {
			o.flush(false)
			synctest.Wait()
		}
		select {
		case <-r.done:
		default:
			t.Error("the reader does not go on")
		}
		if r.quota.left > 0 {
			t.Errorf("%d of %d lines were left out", r.quota.left, lines)
		}
	})
}

// A flood is cut, and a notice reports the dropped lines.
func TestFloodsAreCut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, k := newFakeLog(), &fakeServer{news: make(chan struct{}, 1)}
		o, stop := startCollector(t, t.TempDir(), p, k)
		defer stop()
		const all = 200_000
		p.print(all)
		o.Follow(mesh.Assignment{App: "blog", Type: "web", Slot: 1}, "c-1")
		p.change(func() { p.ended = true })
		texts := k.await(t, 50_000)
		limit := time.After(20 * time.Second)
		for !strings.Contains(texts[len(texts)-1], "lines dropped") {
			select {
			case <-k.news:
				texts = k.await(t, len(texts))
			case <-limit:
				t.Fatalf("nothing says that lines are missing after %d of %d", len(texts), all)
			}
		}
		if len(texts) > all*3/4 {
			t.Errorf("%d of %d lines of a flood were kept", len(texts), all)
		}
	})
}

// silentTerminal discards all frames.
type silentTerminal struct{ mesh.Terminal }

func (silentTerminal) Send(context.Context, mesh.Frame) error { return nil }

// TestOneOffOutputIsCollected: a one-off command has no container whose log could be read later.
func TestOneOffOutputIsCollected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := &fakeServer{news: make(chan struct{}, 1)}
		o, stop := startCollector(t, t.TempDir(), newFakeLog(), k)
		defer stop()
		r := o.Capture(silentTerminal{}, &mesh.Assignment{App: "blog", Type: "run", Slot: 4711, Release: 3}, []string{"bin/task", "now"})
		for _, f := range []mesh.Frame{{Kind: mesh.FrameStdout, Data: []byte("one\ntw")},
			{Kind: mesh.FrameStderr, Data: []byte("ERROR three\n")}, {Kind: mesh.FrameStdout, Data: []byte("o")}} {
			if err := r.Send(t.Context(), f); err != nil {
				t.Fatal(err)
			}
		}
		r.Flush()
		if got := fmt.Sprint(k.await(t, 3)); got != "[run.4711 one run.4711 ERROR three run.4711 two]" {
			t.Errorf("kept %s", got)
		}
	})
}
