package worker

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/builder"
	"paas/cluster"
)

const (
	// pulseInterval is the longest pause between two events of a build. A client gives up after stallTime.
	pulseInterval = time.Second
	stallTime     = 10 * time.Second
	// UnattendedTime is how long a build continues, and its result is kept, while no leader follows it.
	UnattendedTime = 3 * time.Minute
	// maxStreamBytes limits an order, and the events of a build. A build's log has at most 8 MiB.
	maxStreamBytes = 64 << 20
)

// ErrUnknown means that a node does not have a build: it never got it, has dropped it, or was restarted.
var ErrUnknown = errors.New("the node does not have the build")

// An Order is all that a node learns about a build, apart from its source.
type Order struct {
	// Request has no Dir, functions or Log. The worker sets them.
	Request builder.Request
	// Limits are the cluster's settings. A server knows them already.
	Limits builder.Limits
}

// An Event is one message of a build. At most one field is set, and none for a question that has been answered.
type Event struct {
	Log      string       `cbor:",omitempty"`
	Step     string       `cbor:",omitempty"`
	Warning  string       `cbor:",omitempty"`
	Fix      *cluster.Fix `cbor:",omitempty"` // of the warning
	Question *Question    `cbor:",omitempty"`
	End      *End         `cbor:",omitempty"`
	// Pulse shows that the connection works. It follows each series of events, and has no position.
	Pulse bool `cbor:",omitempty"`
}

// A Question is a call of Request.ExchangeLogin if it has a Login, and of Request.CheckRegistry otherwise.
type Question struct {
	Repository string
	Login      *builder.Login
}

// An Answer is the result of the question at Position among the events of a build.
type Answer struct {
	Position int
	Login    builder.Login
	Error    *cluster.Error
}

// End is the last event of a build. One of its fields is set.
type End struct {
	Result *builder.Result
	Error  *cluster.Error
}

// Node is a Worker, or a Client of one.
type Node interface {
	// Start begins a build of the source in an Archive. It does nothing if the node already has that build.
	Start(ctx context.Context, id string, order Order, source io.Reader) error
	// Follow calls take for each event from a position on, and returns nil after the End.
	Follow(ctx context.Context, id string, from int, take func(Event) error) error
	Answer(ctx context.Context, id string, a Answer) error
	// Remove cancels a build, and drops its output and result. It also removes the builds whose ID begins with id and a
	// hyphen, so the caller need not know the rest.
	Remove(ctx context.Context, id string) error
}

// ErrorOf returns err in the form that passes between nodes, and nil for nil.
func ErrorOf(err error) *cluster.Error {
	if known, ok := errors.AsType[*cluster.Error](err); ok || err == nil {
		return known
	}
	return cluster.Errorf(cluster.KindInternal, "internal", "%s", err)
}

// Encode returns the encoding of a message. It is the same for equal values.
func Encode(v any) ([]byte, error) {
	mode, err := cbor.EncOptions{Time: cbor.TimeRFC3339NanoUTC, Sort: cbor.SortCoreDeterministic}.EncMode()
	if err != nil {
		return nil, err
	}
	return mode.Marshal(v)
}

// newDecoder accepts text that is not UTF-8, which variables and output may be.
func newDecoder(r io.Reader) *cbor.Decoder {
	mode, _ := cbor.DecOptions{UTF8: cbor.UTF8DecodeInvalid}.DecMode() // the options are constant
	return mode.NewDecoder(io.LimitReader(r, maxStreamBytes))
}
