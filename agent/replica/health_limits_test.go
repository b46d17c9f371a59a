package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
)

func TestCommandChecksRunAtMostOncePerSecond(t *testing.T) {
	check := cluster.Check{Kind: cluster.CheckCommand, Command: []string{"x"}, Interval: time.Millisecond, Failures: 2}
	for _, stated := range []cluster.Check{check, {Kind: cluster.CheckImage}} {
		inBubble(t, func(n *node) {
			n.fake.ImageConfig.Health = check
			e := n.beginChecked(stated, 0)
			defer func() { n.stop() }()
			n.saw("0s starting c1", "0s healthy c1")
			e.code.Store(1)
			time.Sleep(2500 * time.Millisecond)
			n.saw("2s unhealthy c1 its health check exited with code 1: x")
		})
	}
}

func TestAHangingCheckOfAnImageTimesOut(t *testing.T) {
	inBubble(t, func(n *node) {
		n.fake.ImageConfig.Health = cluster.Check{Kind: cluster.CheckCommand, Command: []string{"x"},
			Interval: time.Minute, Timeout: 1 << 62, Failures: 1}
		e := n.beginChecked(cluster.Check{Kind: cluster.CheckImage}, 0)
		defer func() { n.stop() }()
		n.saw("0s starting c1", "0s healthy c1")
		e.code.Store(-1)
		time.Sleep(time.Minute + maxImageTimeout)
		synctest.Wait()
		if got := n.last().Observation; got.State != cluster.AllocationUnhealthy {
			t.Errorf("%+v", got)
		}
	})
}

func TestSettingsOfAnImageCheckAreClamped(t *testing.T) {
	check := func(boot, interval, timeout time.Duration, failures int) cluster.Check {
		return cluster.Check{Kind: cluster.CheckCommand, Boot: boot, Interval: interval, Timeout: timeout, Failures: failures}
	}
	const s, day = time.Second, 24 * time.Hour
	for name, c := range map[string]struct{ stated, image, want cluster.Check }{
		"ordinary": {image: check(90*s, 30*s, 3*s, 5), want: check(90*s, 30*s, 3*s, 5)},
		"tiny":     {image: check(1, 1, 1, 1), want: check(time.Minute, s, s, 1)},
		"huge":     {image: check(1<<62, 1<<62, 1<<62, 1<<30), want: check(time.Hour, time.Hour, 5*time.Minute, 100)},
		"negative": {image: check(-1, -1, -1, -1), want: check(time.Minute, 5*s, 5*s, 0)},
		"stated":   {check(day, day, day, 1<<30), check(s, s, s, 1), check(day, day, day, 1000)},
	} {
		if got := clampCommandCheck(withImageCheck(c.stated, clampImageCheck(c.image))); !got.Equal(c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
