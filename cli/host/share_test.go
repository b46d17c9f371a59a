package host

import (
	"strings"
	"testing"

	"paas/agent"
)

func TestShareOfTheHostIsReadAndBounded(t *testing.T) {
	for _, c := range []struct {
		args []string
		want agent.Share
		code string // of the expected error
	}{
		{nil, agent.Share{}, ""}, // the whole machine
		{[]string{"--host-memory=2G", "--host-cpus=2"}, agent.Share{MemoryBytes: 2 << 30, CPUMilli: 2000}, ""},
		{[]string{"--host-memory=128M", "--host-cpus=0.1"}, agent.Share{MemoryBytes: 128 << 20, CPUMilli: 100}, ""},
		{[]string{"--host-cpus= 1.5 "}, agent.Share{CPUMilli: 1500}, ""},
		{[]string{"--host-memory=127M"}, agent.Share{}, "host-memory"},
		{[]string{"--host-memory=2"}, agent.Share{}, "host-memory"},
		{[]string{"--host-memory=-2G"}, agent.Share{}, "host-memory"},
		{[]string{"--host-cpus=0"}, agent.Share{}, "host-cpus"},
		{[]string{"--host-cpus=-1"}, agent.Share{}, "host-cpus"},
		{[]string{"--host-cpus=NaN"}, agent.Share{}, "host-cpus"},
		{[]string{"--host-cpus=Inf"}, agent.Share{}, "host-cpus"},
		{[]string{"--host-cpus=two"}, agent.Share{}, "host-cpus"},
	} {
		got, err := hostShare(withBuildFlags(t, c.args...))
		refused(t, c.args, err, c.code)
		if err == nil && got != c.want {
			t.Errorf("%q: got %+v, want %+v", c.args, got, c.want)
		}
	}
}

func TestShareOfTheHostIsReadFromTheEnvironment(t *testing.T) {
	t.Setenv("PAAS_HOST_MEMORY", "1.5G")
	t.Setenv("PAAS_HOST_CPUS", "1")
	got, err := hostShare(withBuildFlags(t))
	if want := (agent.Share{MemoryBytes: 3 << 29, CPUMilli: 1000}); err != nil || got != want {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestMoreThanTheHostHasIsRefused(t *testing.T) {
	for _, c := range []struct {
		share agent.Share
		code  string
		says  string
	}{
		{agent.Share{}, "", ""},
		{agent.Share{MemoryBytes: 4 << 30, CPUMilli: 2000}, "", ""}, // the whole machine, explicitly
		{agent.Share{MemoryBytes: 4<<30 + 1}, "host-memory", "it has 4.0 GiB"},
		{agent.Share{CPUMilli: 2001}, "host-cpus", "it has 2"},
	} {
		err := checkShare(c.share, 4<<30, 2)
		refused(t, []string{c.code}, err, c.code)
		if err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%+v: %v does not say %q", c.share, err, c.says)
		}
		if err := checkShare(c.share, 0, 0); err != nil {
			t.Errorf("%+v of a machine that is not known: %v", c.share, err)
		}
	}
}
