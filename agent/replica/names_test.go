package replica

import (
	"context"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/agent/engine/enginetest"
	"paas/agent/logs"
	"paas/agent/metrics"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/internal/testutil/namesearch"
)

// TestAgentForgetsOldNames renames one app and destroys another while no server takes their logs.
func TestAgentForgetsOldNames(t *testing.T) {
	inBubble(t, func(n *node) {
		var sent []logline.Stream
		reachable := make(chan struct{})
		out, err := logs.New(logs.Config{Dir: n.t.TempDir(), Source: n.fake, Logger: slog.New(slog.DiscardHandler),
			Send: func(ctx context.Context, lines []byte) error {
				select {
				case <-reachable:
				case <-ctx.Done():
					return ctx.Err()
				}
				var streams []logline.Stream
				err := cbor.Unmarshal(lines, &streams)
				sent = append(sent, streams...)
				return err
			}})
		if err != nil {
			n.t.Fatal(err)
		}
		renamed, destroyed := enginetest.Assignment("a-1", enginetest.IgnoreTERM()...),
			enginetest.Assignment("a-2", enginetest.IgnoreTERM()...)
		renamed.App, renamed.Born, destroyed.App, destroyed.Born = "journal", 1, "bakery", 2
		renamed.Mounts = []cluster.Mount{{Volume: "vol-1", Name: "data", Path: "/data", Fresh: true}}
		n.begin(nil)
		synctest.Wait()
		disks := n.m.NewDiskCheck()
		meter := metrics.New(metrics.Config{Assignment: n.m.Assignment, Sources: []func() []metric.SampleSet{disks.Samples}})
		n.m.shared.logs, n.m.shared.trackProcess = out, meter.Track
		ctx, cancel := context.WithCancel(n.t.Context())
		var loops sync.WaitGroup
		for _, run := range []func(context.Context) error{out.Run, meter.Run, disks.Run} {
			loops.Go(func() { _ = run(ctx) })
		}
		step := func(all ...mesh.Assignment) {
			n.m.Assign(enginetest.SetOf(all...))
			time.Sleep(time.Minute)
		}
		step(renamed, destroyed)
		renamed.App, destroyed.Desired = "gazette", cluster.DesiredStop
		step(renamed, destroyed)
		close(reachable)
		step(renamed)
		synctest.Wait()

		roots, engine := []any{n.m, meter, disks}, reflect.TypeFor[enginetest.Fake]() // Docker's labels cannot change
		if fields := namesearch.InMemory(roots, "gazette", engine); !slices.Contains(fields, "containerReader.labels") {
			n.t.Errorf("the search finds the current name only in %v", fields)
		}
		for _, old := range []string{"journal", "bakery"} {
			if fields := namesearch.InMemory(roots, old, engine); len(fields) > 0 {
				n.t.Errorf("%s is still in %v", old, fields)
			}
		}
		cancel()
		loops.Wait()
		n.stop()
		// The spool is append-only, so it keeps old names. The server goes by Born.
		born := map[string]int64{}
		for _, s := range sent {
			born[s.Labels[slices.Index(s.Labels, "app")+1]] = s.Born
		}
		if born["journal"] != 1 || born["bakery"] != 2 {
			n.t.Errorf("spooled lines identify their apps as %v", born)
		}
	})
}
