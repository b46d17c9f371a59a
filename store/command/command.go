package command

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/cluster"
	"paas/cluster/effect"
	"paas/store/codec"
)

// A Command is one change of the state: plain data, applied deterministically on every server. Clock readings and
// random IDs are fields that the proposer fills in. A rejected command changes nothing, and its proposer gets a
// *cluster.Error.
type Command interface {
	// apply writes to d. It must not read clocks or random numbers, depend on map order, or block. If it returns an
	// error, the draft is discarded.
	apply(d *cluster.Draft) (Outcome, error)
	// by returns the author. Commands get this method by embedding By.
	by() By
}

// Outcome identifies the records that a command created. Fields that do not apply are zero.
type Outcome struct {
	// Index is the state's index after the command. It is the previous index if there was nothing to change.
	Index      uint64
	Release    cluster.ReleaseVersion
	Deployment cluster.DeploymentID
	Build      cluster.BuildID
	Node       cluster.NodeID
	// Rejected counts the placements of a plan that no longer fit.
	Rejected int
}

// By is the author of a change, and its time by the proposer's clock in UTC.
//
// Every command embeds By, so each of its methods is compiled again for each command. Helpers take it as a parameter.
type By struct {
	Actor string    `json:"actor"`
	At    time.Time `json:"at"`
	// Source and Request are copied to cluster.Event. They are set from the feature level cluster.LevelUsers on.
	// In a task, Request is its StepID, and the command's changes become results of that step.
	Source  string `json:"source,omitempty"`
	Request string `json:"request,omitempty"`
	// Caller is whom Authorize checks, or nil if the control plane makes the change itself. It is not stored.
	Caller Caller `json:"-"`
	// Terms are those under which Judge checks the effects. They may be nil, and are not stored.
	Terms *effect.Terms `json:"-"`
}

// errUnchanged is returned by apply if there is nothing to change. The proposer sees success. The state and its index
// stay the same, so no watcher is woken.
var errUnchanged = errors.New("nothing to change")

// Apply returns the state after c is applied to s at the given log index. It returns s itself if c is rejected or
// changes nothing. The same arguments always give the same result.
func Apply(s *cluster.State, index uint64, c Command) (*cluster.State, Outcome, error) {
	if err := admit(s, c); err != nil {
		return s, Outcome{}, err
	}
	d := s.Draft(index)
	out, err := c.apply(d)
	switch {
	case errors.Is(err, errUnchanged):
		out.Index = s.Index()
		return s, out, nil
	case err != nil:
		return s, Outcome{}, err
	}
	revokeOrphanedCredentials(c.by(), s, d)
	d.RemoveEmptyProjects(s)
	d.AssignProjectIDs(s, c.by().At)
	keepTasksOfExpiredTokens(c, s, d)
	recordStepResults(c.by(), s, d)
	out.Index = index
	return d.State(), out, nil
}

// admit checks the preconditions that all commands share.
func admit(s *cluster.State, c Command) error {
	if at := c.by().At; at.IsZero() || at.Year() > 9999 {
		return cluster.Invalid("at", "the change has no valid time")
	}
	if _, first := c.(Bootstrap); !first && !s.Bootstrapped() {
		return cluster.Conflict("no_cluster", "no cluster exists yet").WithFix("start one", "paas server")
	}
	return nil
}

func (b By) by() By { return b }

// Requested reports whether c comes from a client's request, or from the task that one has started.
func Requested(c Command) bool { return c.by().Source != "" || c.by().Request != "" }

// record adds e to the audit log, with the sentence of its action as its text. The action may end in "/variant", which
// selects the sentence and is not stored.
func (b By) record(d *cluster.Draft, e cluster.Event, args ...any) {
	e.Text = sentence(d, e.Action, args...)
	e.Action, _, _ = strings.Cut(e.Action, "/")
	b.event(d, e)
}

// event adds e to the audit log, with b as its actor. Below cluster.LevelUsers it omits the newer fields, because
// servers of the first version stop at unknown fields.
func (b By) event(d *cluster.Draft, e cluster.Event) {
	e.Actor = b.Actor
	e.Text = oneLine(e.Text)
	e.Before, e.After, e.Source, e.Request = oneLine(e.Before), oneLine(e.After), oneLine(b.Source), oneLine(b.Request)
	if !d.State().Supports(cluster.LevelUsers) {
		e.Before, e.After, e.Source, e.Request = "", "", "", ""
	}
	if app := d.State().LookupApp(e.App); app != nil {
		e.Args.Temporary = d.State().Temporary(app)
	}
	about := &e.Args.About
	about.Description, about.Subject, about.Program = oneLine(about.Description), oneLine(about.Subject), oneLine(about.Program)
	about.Process, about.Node = cluster.ProcessType(oneLine(string(about.Process))), oneLine(about.Node) // any label of a metric
	if !d.State().Supports(cluster.LevelEventSubjects) {
		*about = cluster.EventSubject{}
	}
	e.Args.Reason = oneLine(e.Args.Reason)
	if !d.State().Supports(cluster.LevelCauses) {
		e.Args = cluster.EventArgs{}
	}
	d.Event(b.At, e)
}

// Bootstrap creates the cluster. It is refused if the cluster exists.
type Bootstrap struct {
	By
	Settings cluster.Settings
}

func (c Bootstrap) apply(d *cluster.Draft) (Outcome, error) {
	if d.State().Bootstrapped() {
		return Outcome{}, cluster.Conflict("cluster_exists", "a cluster already exists")
	}
	s := c.Settings
	if err := s.ID.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := cluster.ValidateDomain(s.Domain); err != nil {
		return Outcome{}, err
	}
	if s.CreatedAt.IsZero() {
		s.CreatedAt = c.At
	}
	d.PutSettings(s)
	c.record(d, cluster.Event{Action: "cluster.created", Target: string(s.ID)}, s.Domain)
	return Outcome{}, nil
}

// entryVersion is the version of the envelope and of the encoding rules in package codec.
const entryVersion = 1

// entry is the envelope of a command in the Raft log.
type entry struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Type    commandType
	Body    cbor.RawMessage
}

// Encode returns the log entry for c. Proposers use EncodeChecked.
func Encode(c Command) ([]byte, error) {
	t := typeOf(c)
	if t == typeUnknown {
		return nil, fmt.Errorf("encode command %T: it is not in the registry", c)
	}
	body, err := codec.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("encode command %T: %w", c, err)
	}
	return codec.Marshal(entry{Version: entryVersion, Type: t, Body: body})
}

// Decode is the inverse of Encode. An unknown version, command or field is an error.
func Decode(data []byte) (Command, error) {
	var e entry
	if err := codec.Unmarshal(data, &e); err != nil {
		return nil, fmt.Errorf("decode log entry: %w", err)
	}
	if e.Version != entryVersion {
		return nil, fmt.Errorf("decode log entry: unknown version %d, this program writes version %d", e.Version, entryVersion)
	}
	c := newCommand(e.Type)
	if c == nil {
		return nil, fmt.Errorf("decode log entry: unknown command type %d, the highest known is %d", e.Type, typesEnd-1)
	}
	if err := codec.Unmarshal(e.Body, c); err != nil {
		return nil, fmt.Errorf("decode command of type %d: %w", e.Type, err)
	}
	// newCommand returns a pointer to decode into, but commands are passed as values.
	return reflect.ValueOf(c).Elem().Interface().(Command), nil
}

// maxCommandBytes limits one log entry. It holds 64 config values of maximum size many times over, and a follower on a
// slow link still receives it within its timeout.
const maxCommandBytes = 16 << 20

// EncodeChecked encodes c and checks that every server can decode it. A committed entry that cannot be decoded would
// stop all servers, at every start.
func EncodeChecked(c Command) ([]byte, error) {
	data, err := Encode(c)
	if err != nil {
		return nil, err
	}
	if len(data) > maxCommandBytes {
		return nil, cluster.Invalid("too_large", "the change is too large").
			Because("it has %d bytes; the limit is %d", len(data), maxCommandBytes)
	}
	if _, err := Decode(data); err != nil {
		return nil, cluster.Invalid("text", "the change cannot be stored").
			Because("it contains invalid UTF-8 or is nested too deeply").Wrap(err)
	}
	return data, nil
}
