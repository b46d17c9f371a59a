//go:build docker

package engine

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/nftables"

	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

func TestDockerBuildRulesExpireWithoutAnAgent(t *testing.T) {
	if os.Geteuid() != 0 {
		fixture.Missing(t, "only root may write netfilter tables")
	}
	d, port := newEngine(t), answering(t)
	f := NewFirewall(d.cluster, nil, d, slog.New(slog.DiscardHandler))
	t.Cleanup(func() { _ = removeFirewall(d.cluster) })
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	unknown := newSender(t)
	gateway := fixture.Docker(t, "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}", unknown.id)
	if got := unknown.ask(gateway, port); !strings.HasSuffix(got, "reached") {
		t.Fatalf("another firewall blocks the default bridge: %q", got)
	}
	_, err := f.apply() // even the first write must have the rules for builds
	must(err)
	for _, name := range leaseSets {
		elements, err := new(nftables.Conn).GetSetElements(leaseSet(f.table(), name))
		if err != nil || len(elements) != 1 || elements[0].Timeout != buildLease {
			t.Fatalf("set %s = %+v, %v; want one element with a timeout of %v", name, elements, err, buildLease)
		}
	}

	f.known.Store(&defaultBridge{Interface: f.bridge().Interface}) // no container is exempt
	_, err = f.apply()
	must(err)
	for _, name := range leaseSets {
		if got := unknown.ask(gateway, port); !refused(got) {
			t.Fatalf("before %s expires: got %q, want a refusal", name, got)
		}
		must(f.renewLease(name, 10*time.Millisecond))
	}
	await.True(t, "the rules to expire", func() bool { return strings.HasSuffix(unknown.ask(gateway, port), "reached") })

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	must(f.keep(ctx))
	if got := unknown.ask(gateway, port); !refused(got) {
		t.Errorf("after the agent's return: got %q, want a refusal", got)
	}
}
