package databases

import (
	"context"
	"fmt"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/server/data/nodeio"
	"paas/services"
)

// abandonedEvery is the interval at which statements without a client are ended, in kinds that do not do so themselves.
const abandonedEvery = 5 * time.Second

// endAbandoned runs services.EndAbandoned in a database until ctx ends.
func (s *Manager) endAbandoned(ctx context.Context, name cluster.AppName) {
	if _, recipe, err := nodeio.ServiceIn(s.Store.State(), name); err != nil || !recipe.Has(services.EndAbandoned) {
		return
	}
	s.Repeat(ctx, abandonedEvery, name, "failed to end a database's abandoned statements", func(ctx context.Context) error {
		st := s.Store.State()
		app, _, err := nodeio.ServiceIn(st, name)
		if err != nil {
			return err
		}
		member := st.Member(name, app.Service.Process())
		if member == nil || member.Observed.State != cluster.AllocationHealthy {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, measureEvery)
		defer cancel()
		_, err = s.nodes.InMember(ctx, member, nodeio.Script{Name: services.EndAbandoned})
		return err
	})
}

// Blockers describes the sessions that keep a statement waiting for a lock in the databases that an app is linked to. The
// keys identify the sessions. A description has no part of a statement, whose values may be secret. A database that does
// not respond has an entry for that failure.
func (s *Manager) Blockers(ctx context.Context, name cluster.AppName) map[string]string {
	app := s.Store.State().LookupApp(name)
	if app == nil {
		return nil
	}
	found := map[string]string{}
	for _, link := range app.Links {
		if _, recipe, err := nodeio.ServiceIn(s.Store.State(), link.To); err != nil || !recipe.Has(services.Blockers) {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, measureEvery)
		out := logline.Tail{MaxBytes: nodeio.MaxTailBytes}
		_, err := s.nodes.InPrimary(limited, link.To, nodeio.Script{Name: services.Blockers, Out: &out})
		cancel()
		if ctx.Err() != nil {
			break
		}
		if err != nil { // its text may come from the database, in which the log's readers need have no role
			found[string(link.To)] = fmt.Sprintf("%s does not respond, so it is unknown whether a statement waits for a lock there", link.To)
			continue
		}
		for line := range strings.Lines(out.String()) {
			if session, text := describeBlocker(link.To, line); text != "" {
				found[fmt.Sprintf("%s/%d", link.To, session)] = text
			}
		}
	}
	return found
}

// describeBlocker turns a line of services.Blockers into a sentence, which is empty if the line is malformed.
func describeBlocker(db cluster.AppName, line string) (session uint64, text string) {
	var certainty string
	var seconds int32
	fields := strings.Fields(line)
	if _, err := fmt.Sscan(line, &session, &certainty, &seconds); err != nil || len(fields) < 4 {
		return 0, ""
	}
	verb := "may be"
	if certainty == "certain" {
		verb = "is"
	}
	return session, fmt.Sprintf("a statement in %s waits for a lock, and %s blocked by session %d (%s, open for %s)",
		db, verb, session, strings.Join(fields[3:], " "), time.Duration(seconds)*time.Second)
}
