package upstream

import (
	"context"
	"errors"
)

// ErrNodeFull is the error of Config.Dial if a replica's node accepts no more long-lived connections. The replica still
// serves other requests, so it is not ejected.
var ErrNodeFull = errors.New("the node has too many long-lived connections")

type longLivedKey struct{}

// WithLongLived marks a call of Config.Dial as being for a WebSocket or an event stream.
func WithLongLived(ctx context.Context) context.Context {
	return context.WithValue(ctx, longLivedKey{}, true)
}

// IsLongLived reports whether ctx comes from WithLongLived.
func IsLongLived(ctx context.Context) bool { return ctx.Value(longLivedKey{}) != nil }

// DialLongLived is like Dial, for a connection that its node counts separately from those of requests.
func (u *Replica) DialLongLived() (*Conn, error) {
	return u.conns.open(WithLongLived(context.Background()))
}

// AddStreams changes the result of Streams. Call it between Hold and Release.
func (u *Replica) AddStreams(n int64) { u.streams.Add(n) }

// Streams returns how many holders are WebSockets or event streams.
func (u *Replica) Streams() int64 { return u.streams.Load() }
