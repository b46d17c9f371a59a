package command

import (
	"testing"

	"paas/cluster"
)

func TestOnlyTheCommandOrFlagOfAFixSelectsAnApp(t *testing.T) {
	for _, c := range []struct {
		fix  cluster.Fix
		want bool
	}{
		{SelectApp("blog"), true},
		{cluster.NewFix("try", "paas ps -a blog"), true},
		{cluster.NewFix("try", "paas ps -a shop"), false},
		{cluster.NewFix("try", "paas ps -a"), false},
		{cluster.Fix{Text: "node-a blog"}, false},
	} {
		if got := selectsApp(cluster.Fixes{c.fix}, "blog"); got != c.want {
			t.Errorf("%s: got %v", c.fix, got)
		}
	}
}
