package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine/enginetest"
	"paas/cluster"
)

func TestTheRestartPolicyDecidesWhetherAnExitIsFinal(t *testing.T) {
	for name, c := range map[string]struct {
		policy     cluster.RestartPolicy
		port, code int
		signalled  bool
		want       cluster.RunStatus
	}{
		"no policy":             {},
		"always":                {policy: cluster.RestartAlways},
		"success":               {policy: cluster.RestartOnFailure, want: cluster.RunSucceeded},
		"failure":               {policy: cluster.RestartOnFailure, code: 1},
		"failure without retry": {policy: cluster.RestartNever, code: 1, want: cluster.RunFailed},
		"docker stop":           {policy: cluster.RestartNever, signalled: true},
		"a server":              {policy: cluster.RestartNever, port: 8080},
	} {
		inBubble(t, func(n *node) {
			a := enginetest.Assignment("a-1", enginetest.Sleep()...)
			a.Process.Port, a.Process.Container = c.port, &cluster.Container{Restart: c.policy}
			n.begin(enginetest.SetOf(a))
			defer func() { n.stop() }()
			time.Sleep(5 * time.Second)
			if c.signalled {
				n.fake.Signal("c1", c.code)
			} else {
				n.fake.Kill("c1", c.code)
			}
			time.Sleep(time.Minute)
			n.stop()
			n.begin(enginetest.SetOf(a))
			time.Sleep(time.Minute)
			synctest.Wait()
			o, finished := n.last().Observation, c.want != ""
			if o.Result != c.want || o.State.Terminal() != finished || (len(n.fake.All()) == 0) != finished {
				t.Errorf("%s: %+v with containers %v", name, o, n.fake.All())
			}
		})
	}
}

func TestAnExitWhileTheAgentIsDownIsFinalIfNothingCausedIt(t *testing.T) {
	for name, c := range map[string]struct {
		port int
		exit func(*enginetest.Fake)
		want cluster.RunStatus
	}{
		"a seed":      {0, func(f *enginetest.Fake) { f.Kill("c1", 0) }, cluster.RunSucceeded},
		"a failure":   {0, func(f *enginetest.Fake) { f.Kill("c1", 1) }, ""},
		"a server":    {8080, func(f *enginetest.Fake) { f.Kill("c1", 0) }, ""},
		"docker stop": {0, func(f *enginetest.Fake) { f.Signal("c1", 0) }, ""},
		"a reboot":    {0, func(f *enginetest.Fake) { f.SetDown(); f.Kill("c1", 0); f.SetUp() }, ""},
	} {
		inBubble(t, func(n *node) {
			a := enginetest.Assignment("a-1", enginetest.Sleep()...)
			a.Process.Port, a.Process.Container = c.port, &cluster.Container{Restart: cluster.RestartOnFailure}
			n.begin(enginetest.SetOf(a))
			defer func() { n.stop() }()
			time.Sleep(5 * time.Second)
			n.stop()
			c.exit(n.fake)
			n.begin(enginetest.SetOf(a))
			time.Sleep(time.Minute)
			synctest.Wait()
			if o := n.last().Observation; o.Result != c.want || (o.State == cluster.AllocationHealthy) != (c.want == "") {
				t.Errorf("%s: %+v", name, o)
			}
		})
	}
}

func TestLacksProgram(t *testing.T) {
	for _, c := range []struct {
		output, check, start string
		want                 bool
	}{
		{`unable to start container process: exec: "curl": executable file not found in $PATH: unknown`, "curl -f x", "", true},
		{`exec: "/bin/sh": stat /bin/sh: no such file or directory: unknown`, "/bin/sh -c a || b", "", true},
		{"/bin/sh: curl: not found", "/bin/sh -c curl -f x || exit 1", "", true},
		{"/bin/sh: 1: curl: not found", "/bin/sh -c curl x | grep ok", "", true},
		{"bash: line 1: nc: command not found", "bash -c nc -z localhost 80", "", true},
		{"/bin/sh: curl: not found", "/bin/sh -c curl x || wget -q x || exit 1", "", false},
		{"/bin/sh: curl: not found", "/bin/sh -c curl x", "sh -c apk add curl && app", false},
		{"/bin/sh: ./dist/check: not found", "/bin/sh -c ./dist/check", "", false},
		{"/check.sh: line 3: jq: not found", "/check.sh", "", false},
		{"wget: server returned error: HTTP/1.1 404 Not Found", "wget x", "", false},
	} {
		if got := lacksProgram(c.output, []string{c.check}, []string{c.start}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
