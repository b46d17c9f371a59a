package imageupdates

import (
	"context"
	"errors"
	"testing"

	"paas/cluster"
	"paas/server/deploy/registries"
)

type unlistable struct{ err error }

func (r unlistable) Tags(context.Context) ([]string, error)       { return nil, r.err }
func (unlistable) Digest(context.Context, string) (string, error) { return "sha256:new", nil }

func TestAFailedListingKeepsTheDigest(t *testing.T) {
	tooMany := errors.New("too many tags")
	for _, c := range []struct {
		policy cluster.UpdatePolicy
		err    error
		fails  bool
	}{
		{cluster.UpdatesDigest, tooMany, false},
		{cluster.UpdatesDigest, registries.ErrRateLimited, true},
		{cluster.UpdatesPatch, tooMany, true},
	} {
		m := New(nil, Config{Open: func(context.Context, *cluster.App, string) (Repository, error) { return unlistable{c.err}, nil }})
		app := &cluster.App{Updates: &cluster.ImageUpdates{Settings: cluster.UpdateSettings{Policy: c.policy}}}
		if got := m.check(t.Context(), app, "a:1.2.3"); got.Digest != "sha256:new" || (got.Error != "") != c.fails {
			t.Errorf("%v, %v: got %+v", c.policy, c.err, got)
		}
	}
}
