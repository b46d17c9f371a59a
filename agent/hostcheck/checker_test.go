package hostcheck

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
)

// fakeEngine has a probe without a process, so the checks open no socket.
type fakeEngine struct {
	root        string
	start, exit error
	removed     bool
}

func (e *fakeEngine) Info(context.Context) (engine.Info, error) {
	return engine.Info{Root: e.root}, nil
}
func (e *fakeEngine) StartProbe(context.Context) (engine.Probe, error) {
	return engine.Probe{OpenFiles: 1024}, e.start
}
func (e *fakeEngine) InspectProbe(context.Context) (engine.Probe, error) {
	return engine.Probe{}, e.exit
}

func (e *fakeEngine) RemoveProbe(context.Context) error {
	e.removed = true
	return nil
}

func TestContainerThatDoesNotRunIsExplainedAndRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for want, e := range map[string]*fakeEngine{
			"snap remove docker":   {root: "/var/snap/docker/common/var-lib-docker", exit: errors.New("exited with code 1")},
			"install apparmor":     {start: errors.New(`exec: "apparmor_parser": executable file not found`)},
			"journalctl -u docker": {start: engine.ErrDown},
		} {
			got := New(Config{Engine: e}).CheckHost(t.Context())
			if len(got) != 1 || got[0].State != mesh.CheckFailed || !strings.Contains(got[0].Hint, want) || !e.removed {
				t.Errorf("%s: got %+v, removed: %t", want, got, e.removed)
			}
		}
	})
}

func TestUntestedNetworkAndFewOpenFilesAreWarnings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []string
		for _, r := range New(Config{Engine: &fakeEngine{}}).CheckHost(t.Context()) {
			got = append(got, r.Check+" "+r.State)
		}
		if strings.Join(got, ", ") != "containers ok, links warning, open files warning" {
			t.Error(got)
		}
	})
}

func TestMTUAboveTheUplinksIsReported(t *testing.T) {
	for want, mtu := range map[string][2]int{"apps have": {1500, 1460}, "builds have": {1460, 1500}, "the MTU fits": {1460, 0}} {
		got := judgeMTU(mtu[0], engine.Probe{BuildMTU: mtu[1]}, net.Interface{Name: "ens4", MTU: 1460})
		if len(got) != 1 || !strings.HasPrefix(got[0].Text, want) {
			t.Errorf("%v: %+v", mtu, got)
		}
	}
}

type hungEngine struct{ fakeEngine }

func (e *hungEngine) Info(ctx context.Context) (engine.Info, error) {
	<-ctx.Done()
	return engine.Info{}, ctx.Err()
}

type slowEngine struct{ hungEngine }

func (e *slowEngine) Info(context.Context) (engine.Info, error) { return engine.Info{}, nil }

func TestASlowHostIsOnlyAWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if got := New(Config{Engine: &slowEngine{}}).CheckHost(t.Context()); got[0].State != mesh.CheckWarning {
			t.Errorf("got %+v", got)
		}
	})
}

func (*hungEngine) StartProbe(ctx context.Context) (engine.Probe, error) {
	<-ctx.Done()
	return engine.Probe{}, ctx.Err()
}

func TestHungDockerIsReportedAndDelaysNoCancelledCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, began := New(Config{Engine: &hungEngine{}}), time.Now()
		if got := c.CheckHost(t.Context()); !strings.Contains(got[0].Text, "Docker does not respond") || time.Since(began) > mesh.HostCheckTime {
			t.Errorf("after %s: %+v", time.Since(began), got)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began = time.Now()
		if got := c.CheckHost(ctx); got[0].State != mesh.CheckWarning || time.Since(began) != time.Second {
			t.Errorf("after %s: %+v", time.Since(began), got)
		}
		time.Sleep(mesh.HostCheckTime) // until the check has ended
	})
}
