package sources

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestACancellationThatOutwaitsTheFetchIsTooLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		controltest.CreateApp(t, p, "shop")
		source := cluster.Source{ID: strings.Repeat("a", 32), URL: "https://git.example.com/a", Forge: cluster.ForgeGitHub}
		controltest.Propose(t, p, command.SetSource{By: control.Platform(), App: "shop", Source: source})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		got, err := New(p, Config{}).cancelSource(ctx, &control.Attempt{Plane: p, App: "shop", Follows: firstDeployment})
		if got != control.MustFinish || err != nil {
			t.Errorf("got %d, %v; but the source will still deploy", got, err)
		}
	})
}
