package command

import (
	"fmt"
	"reflect"

	"github.com/fxamacker/cbor/v2"

	"paas/cluster"
	"paas/store/codec"
)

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
