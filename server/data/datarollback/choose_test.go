package datarollback

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

// historyFrom reads a letter for each release: new code (c), new code that failed (f), a repeated image (r), a rollback
// with data (s), no release command (-), an update (u), an update that failed (x), or one of a broken app (y).
func historyFrom(letters string) history {
	h, current := history{app: "blog", first: 1}, cluster.ReleaseVersion(0)
	for i, letter := range letters {
		x := &cluster.Deployment{Release: cluster.ReleaseVersion(i + 1), From: current, State: cluster.DeploymentFailed, SwapsData: letter == 's'}
		if letter >= 'u' {
			x.DataAt, x.Returns = time.Unix(1, 0), letter != 'y'
		}
		if letter != 'f' && letter < 'x' {
			x.State, current = cluster.DeploymentSucceeded, x.Release
		}
		if letter != '-' {
			h.changes = append(h.changes, change{x, letter == 'r'})
		} else {
			h.unmarked = append(h.unmarked, x)
		}
	}
	return h
}

func TestTheMomentPrecedesTheFirstCommandAfterTheRelease(t *testing.T) {
	type versions = [2]cluster.ReleaseVersion // to and before
	for name, c := range map[string]struct {
		history     string
		asked, want versions
		alternative cluster.ReleaseVersion
	}{
		"the last deployment":               {history: "ccc", want: versions{2, 3}},
		"later changes of variables":        {history: "ccrr", want: versions{1, 2}},
		"an earlier change of variables":    {history: "crc", want: versions{2, 3}},
		"only changes of variables":         {history: "crr", want: versions{2, 3}},
		"a failed release":                  {history: "ccf", want: versions{2, 3}},
		"a failed release, then its fix":    {history: "cfc", want: versions{1, 2}, alternative: 3},
		"a named release":                   {history: "crc", asked: versions{1, 0}, want: versions{1, 2}, alternative: 3},
		"a named moment":                    {history: "cfc", asked: versions{0, 3}, want: versions{1, 3}},
		"a release without a command":       {history: "c-c", asked: versions{1, 0}, want: versions{1, 3}},
		"an undo":                           {history: "ccs", asked: versions{2, 0}, want: versions{2, 3}},
		"an undo after a failed release":    {history: "cfs", asked: versions{1, 3}, want: versions{1, 3}},
		"an undo without a version":         {history: "ccsr"},
		"new code after a swap":             {history: "crsc", asked: versions{1, 0}, want: versions{1, 2}},
		"only the first release":            {history: "c"},
		"an update after harmless failures": {history: "-xxu", want: versions{1, 4}},
		"the update that broke the app":     {history: "-xxy", want: versions{1, 3}, alternative: 4},
		"new code after an update":          {history: "-u-"},
		"a named release before an update":  {history: "-u-", asked: versions{1, 0}, want: versions{1, 2}},
		"no command":                        {history: "---"},
		"the current release":               {history: "cc", asked: versions{2, 0}},
		"data that is older than the code":  {history: "ccc", asked: versions{2, 2}},
	} {
		h := historyFrom(c.history)
		to, x, err := h.choose(c.asked[0], c.asked[1])
		if (err != nil) != (c.want == versions{}) || err == nil && (versions{to, x.Release} != c.want || h.alternative(x) != c.alternative) {
			t.Errorf("%s: got %s, %+v, %v", name, to, x.Deployment, err)
		}
	}
}

func TestAGapInTheHistoryIsRefused(t *testing.T) {
	h := historyFrom("--c")
	h.first = 3
	if _, x, err := h.choose(1, 0); err == nil {
		t.Errorf("v2 may have migrated, but the moment is that of %s", x.Release)
	}
}

func TestOnlyTheMainDatabasesAreRolledBackByDefault(t *testing.T) {
	db, queue := candidate{name: "db", log: true, used: true}, candidate{name: "queue", used: true, recorded: true}
	cache, other := candidate{name: "cache", cache: true, used: true}, candidate{name: "other", log: true}
	for _, c := range []struct {
		all   []candidate
		named []cluster.AppName
		undo  bool
		want  cluster.AppName
	}{
		{all: []candidate{db, queue, cache, other}, want: "db"},
		{all: []candidate{queue, cache, other}, want: "queue"},
		{all: []candidate{db, queue, other}, named: []cluster.AppName{"other"}, want: "other"},
		{all: []candidate{db, queue}, undo: true, want: "queue"},
	} {
		for _, one := range c.all {
			why := reasonToStay(one, c.all, change{Deployment: &cluster.Deployment{SwapsData: c.undo}}, api.DataRollback{Databases: c.named})
			if (why == "") != (one.name == c.want) {
				t.Errorf("%+v: %s has the reason %q", c, one.name, why)
			}
		}
	}
}
