package command

import (
	"testing"

	"paas/cluster"
)

func TestReferencesToLinksNeedTheirLevel(t *testing.T) {
	value := cluster.Secret{Links: []cluster.LinkReference{{}}}
	set := map[string]cluster.Secret{"A": value}
	for i, c := range []Command{
		ChangeConfig{Set: set}, CreateRelease{SetConfig: set}, ConfigureChild{Set: set}, Rollback{Fix: &Fix{Set: set}},
		LinkApp{URL: value}, LinkApp{Databases: set}, LinkApp{Followers: map[string]cluster.Secret{"A": {}}}, UnlinkApp{Keep: []string{"A"}},
		SetLogins{Renewed: []RenewedValue{{New: value}}}, SetLogins{Renewed: []RenewedValue{{Release: 1}}},
	} {
		if got := levelNeeded(c); got != cluster.LevelOrigins {
			t.Errorf("command %d, a %T, needs level %d", i, c, got)
		}
	}
}
