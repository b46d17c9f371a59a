package databases

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"paas/api"
	"paas/cluster"
	"paas/ui/humanize"
	"paas/ui/web"
)

type queriesPage struct {
	Heading  string
	Kind     string
	Sessions []sessionRow
	Queries  []api.SlowQuery
}

type sessionRow struct {
	api.DatabaseSession
	// Blocks counts the sessions that wait for this one.
	Blocks int
}

func showQueries(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := database(ctx, v)
	if err != nil {
		return nil, err
	}
	all, err := v.API.DatabaseActivity(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	p := queriesOf(all)
	p.Kind = a.Service.Kind
	return v.AppView(a, "queries", "Queries", "/queries").With("paas databases queries "+string(a.Name), p), nil
}

// queriesOf lists the sessions that block others first.
func queriesOf(all *api.DatabaseActivity) *queriesPage {
	p, waiting := &queriesPage{Heading: "No statement waits for a lock", Queries: all.Queries}, 0
	for _, s := range all.Sessions {
		row := sessionRow{DatabaseSession: s}
		for _, other := range all.Sessions {
			if slices.Contains(other.BlockedBy, s.ID) {
				row.Blocks++
			}
		}
		p.Sessions = append(p.Sessions, row)
		if s.Waiting {
			waiting++
		}
	}
	slices.SortStableFunc(p.Sessions, func(a, b sessionRow) int { return cmp.Compare(b.Blocks, a.Blocks) })
	if waiting > 0 {
		p.Heading = humanize.Count(waiting, "statement waits", "statements wait") + " for a lock"
	}
	return p
}

func sessionInPath(v *web.Visit) (uint64, error) {
	id, err := strconv.ParseUint(v.Request.PathValue("session"), 10, 64)
	if err != nil {
		return 0, cluster.NotFound("page", "page not found")
	}
	return id, nil
}

func askCancelSession(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := database(ctx, v)
	id, invalid := sessionInPath(v)
	if err := cmp.Or(err, invalid); err != nil {
		return nil, err
	}
	return web.Confirm(v.AppView(a, "", "Queries", "/queries"), &web.Confirmation{Question: fmt.Sprintf("Cancel session %d?", id),
		Text:   []string{"Its statement fails. If it runs none, its connection is closed, and its open transaction is rolled back."},
		Action: v.Request.URL.EscapedPath(), Button: "Cancel session", Keep: "Keep it", Back: v.AppPath("/queries"), Risky: true},
		fmt.Sprintf("paas databases locks %s --cancel %d", a.Name, id)), nil
}

func cancelSession(ctx context.Context, v *web.Visit) (string, error) {
	id, err := sessionInPath(v)
	if err == nil {
		err = v.API.CancelSession(ctx, v.AppName(), id)
	}
	return v.AppPath("/queries"), err
}
