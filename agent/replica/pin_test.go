package replica

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine"
	"paas/agent/engine/enginetest"
	"paas/agent/images"
	"paas/cluster"
)

// The image of a replica that is about to start is kept, even if it is not listed as assigned.
func TestImageOfAReplicaThatStartsStays(t *testing.T) {
	inBubble(t, func(n *node) {
		image := engine.ImageRef{Registry: cluster.RegistryEndpoint{Address: "reg"},
			Image: cluster.Image{Repository: "apps/blog", Digest: "sha256:1"}}
		n.fake.Images[image.String()] = true
		a := enginetest.Assignment("a-1", enginetest.Sleep()...)
		a.Image = image.Image
		n.begin(enginetest.SetOf())
		defer func() { n.stop() }()
		r := images.NewRetention(images.RetentionConfig{
			Images: n.fake, Containers: n.fake, Mirror: "reg", Pins: n.m.shared.pins, Logger: slog.New(slog.DiscardHandler),
			Assigned: func() []engine.ImageRef { return nil },
			Space:    func() (cluster.Space, bool) { return cluster.Space{Path: "/", TotalBytes: 100, FreeBytes: 1}, true },
			Save:     func(images.Unused) error { return nil },
		})
		for range cap(n.m.shared.starts) { // it has found its image, and waits for its turn
			n.m.shared.starts <- struct{}{}
		}
		n.m.Assign(enginetest.SetOf(a))
		synctest.Wait()
		for range 2 {
			if _, err := r.Pass(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		<-n.m.shared.starts
		time.Sleep(10 * time.Second)
		n.saw("0s starting c1", "0s healthy c1")
	})
}
