package store

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"paas/cluster"
	"paas/internal/wait"
	"paas/store/command"
)

// A Ticket identifies one attempt of a request that a server forwards to the leader. The request's first command carries
// it in the log, and takes effect only in the ticket's term. So once that term is over, the log alone tells whether the
// request has changed anything, or ever will. The zero value identifies nothing.
type Ticket struct {
	// stamp is the term and 8 random bytes.
	stamp [16]byte
	// after is an index that was committed before the request. Only the issuer knows it.
	after uint64
}

// NewTicket returns a ticket for the current term, or the zero value until all servers understand tickets.
func (s *Store) NewTicket() (t Ticket) {
	if r := s.raft.Load(); r != nil && s.State().Supports(cluster.LevelTickets) {
		t.after = r.CommitIndex()
		binary.BigEndian.PutUint64(t.stamp[:], r.CurrentTerm())
		_, _ = rand.Read(t.stamp[8:]) // never fails
	}
	return t
}

// ParseTicket is the inverse of Ticket.String. It returns the zero value for any other text.
func ParseTicket(text string) (t Ticket) {
	if stamp, err := hex.DecodeString(text); err == nil && len(stamp) == len(t.stamp) {
		t.stamp = [16]byte(stamp)
	}
	return t
}

func (t Ticket) String() string { return hex.EncodeToString(t.stamp[:]) }

func (t Ticket) term() uint64 { return binary.BigEndian.Uint64(t.stamp[:]) }

// Expired reports whether the term of t is over, so that its issuer may have repeated the request.
func (s *Store) Expired(t Ticket) bool {
	r := s.raft.Load()
	return t.term() != 0 && r != nil && r.CurrentTerm() > t.term()
}

// heldTicket is the ticket of a request on the leader.
type heldTicket struct {
	Ticket
	// used is set once the log has it. The issuer then repeats nothing, so later commands may commit in any term.
	used atomic.Bool
}

type ticketKey struct{}

// WithTicket returns a context whose proposals carry t.
func WithTicket(ctx context.Context, t Ticket) context.Context {
	if t.term() == 0 {
		return ctx
	}
	return context.WithValue(ctx, ticketKey{}, &heldTicket{Ticket: t})
}

// stampOf returns the value for raft.Log.Extensions of a proposal, which may be nil.
func stampOf(ctx context.Context) []byte {
	if t, ok := ctx.Value(ticketKey{}).(*heldTicket); ok && !t.used.Load() {
		return t.stamp[:]
	}
	return nil
}

func useTicket(ctx context.Context) {
	if t, ok := ctx.Value(ticketKey{}).(*heldTicket); ok {
		t.used.Store(true)
	}
}

// isLate reports whether an entry was appended after the term of its ticket. No server applies it.
func isLate(entry *raft.Log) bool {
	return len(entry.Extensions) == len(Ticket{}.stamp) && entry.Term > binary.BigEndian.Uint64(entry.Extensions)
}

func lateError() error {
	return cluster.Errorf(cluster.KindUnavailable, codeNotLeader, "the leader has changed during the request").WithHint("try again")
}

// Unused waits until the term of a ticket from NewTicket is over, and reports whether its request has committed nothing.
// That request can then be repeated. It returns false if it cannot tell, as when ctx ends first.
func (s *Store) Unused(ctx context.Context, t Ticket) bool {
	r := s.raft.Load()
	if r == nil || t.term() == 0 {
		return false
	}
	for next := t.after + 1; ; {
		for ; next <= r.CommitIndex(); next++ {
			var entry raft.Log
			switch err := s.stores.disk.GetLog(next, &entry); {
			case err != nil: // a snapshot has replaced it
				return false
			case entry.Term > t.term():
				return true
			case t.mayOwn(&entry):
				return false
			}
		}
		if wait.Sleep(ctx, settlePause) != nil {
			return false
		}
	}
}

// mayOwn reports whether an entry may come from t's request. A user's command without any ticket counts too, because a
// handler can leave its work to a goroutine with another context.
func (t Ticket) mayOwn(entry *raft.Log) bool {
	if entry.Type != raft.LogCommand || len(entry.Extensions) > 0 {
		return bytes.Equal(entry.Extensions, t.stamp[:])
	}
	c, err := command.Decode(entry.Data)
	return err != nil || command.Requested(c)
}
