package store

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/store/command"
)

// withTickets runs a test on 3 servers that all understand tickets.
func withTickets(t *testing.T, test func(g *group, leader int, follower *Store)) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 3)
		defer g.stop()
		l, first := g.leader(), bootstrapCommand()
		first.Settings.FeatureLevel = cluster.LevelTickets
		g.propose(l, first)
		g.converge()
		test(g, l, g.stores[(l+1)%3])
	})
}

func createWith(ctx context.Context, s *Store, name cluster.AppName) error {
	_, err := s.Propose(ctx, command.CreateApp{By: by(1), Name: name})
	return err
}

func TestTheLogTellsWhetherARequestWasCommitted(t *testing.T) {
	withTickets(t, func(g *group, l int, follower *Store) {
		ctx, committed, lost, unsent := g.t.Context(), follower.NewTicket(), follower.NewTicket(), follower.NewTicket()
		if err := createWith(WithTicket(ctx, ParseTicket(committed.String())), g.stores[l], "blog"); err != nil {
			g.t.Fatal(err)
		}
		g.cut(l)
		go func() { _ = createWith(WithTicket(ctx, lost), g.stores[l], "shop") }() // it reaches only the old leader's log
		began := time.Now()
		if follower.Unused(ctx, committed) || !follower.Unused(ctx, lost) || !follower.Unused(ctx, unsent) {
			g.t.Error("a ticket got the wrong verdict")
		}
		if took := time.Since(began); took > 2*time.Second {
			g.t.Errorf("the verdicts took %s", took)
		}
		g.heal(l)
		g.converge()
		if follower.State().LookupApp("shop") != nil {
			g.t.Error("the request of an unused ticket took effect")
		}
	})
}

func TestARequestOfAnEarlierTermChangesNothing(t *testing.T) {
	withTickets(t, func(g *group, l int, follower *Store) {
		late, begun := WithTicket(g.t.Context(), follower.NewTicket()), WithTicket(g.t.Context(), follower.NewTicket())
		if err := createWith(begun, g.stores[l], "blog"); err != nil {
			g.t.Fatal(err)
		}
		g.cut(l)
		next := g.stores[g.leader(l)] // it stands for the old leader, elected again
		if err := createWith(late, next, "shop"); !cluster.HasCode(err, codeNotLeader) {
			g.t.Errorf("the late request returns %v", err)
		}
		if err := createWith(begun, next, "wiki"); err != nil {
			g.t.Errorf("a request that has committed cannot continue: %v", err)
		}
		g.heal(l)
		g.converge()
		if follower.State().LookupApp("shop") != nil {
			g.t.Error("the late request took effect")
		}
	})
}

func TestATicketHasNoVerdictInDoubt(t *testing.T) {
	withTickets(t, func(g *group, l int, follower *Store) {
		ticket := follower.NewTicket()
		ctx, cancel := context.WithTimeout(g.t.Context(), time.Minute)
		defer cancel()
		if follower.Unused(ctx, ticket) {
			g.t.Error("a ticket is unused while its leader can still commit")
		}
		detached := command.CreateApp{By: by(1), Name: "blog"}
		detached.Source = "192.0.2.1"
		g.propose(l, detached)
		g.cut(l)
		if follower.Unused(g.t.Context(), ticket) || follower.Unused(g.t.Context(), Ticket{}) {
			g.t.Error("a ticket is unused although a user's command has none")
		}
	})
}
