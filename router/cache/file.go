package cache

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"github.com/fxamacker/cbor/v2"

	"paas/cluster"
	"paas/router/wire"
)

// A file consists of the SHA-256 of the rest, the length of the description, the description, and the body.
const bodyOffset = sha256.Size + 4

var errDamaged = errors.New("the file is damaged")

// description is an entry without its body.
type description struct {
	App     cluster.AppName `cbor:"1,keyasint"`
	Edition int64           `cbor:"2,keyasint"`
	Key     string          `cbor:"3,keyasint"`
	Terms   Freshness       `cbor:"4,keyasint"`
	Status  int             `cbor:"5,keyasint"`
	Line    []byte          `cbor:"6,keyasint"`
	Fields  [][2][]byte     `cbor:"7,keyasint"`
	Vary    []criterion     `cbor:"8,keyasint"`
	Policy  Policy          `cbor:"9,keyasint"`
}

func encode(c keyedEntry) ([]byte, error) {
	e := c.entry
	d := description{App: c.scope.App, Edition: c.scope.Edition, Policy: c.scope.Policy,
		Key: c.key, Terms: e.Freshness, Status: e.Status, Line: e.Line, Vary: e.vary}
	for _, f := range e.Fields {
		d.Fields = append(d.Fields, [2][]byte{f.Name, f.Value})
	}
	head, err := encoding().Marshal(d)
	if err != nil {
		return nil, err
	}
	b := make([]byte, bodyOffset, bodyOffset+len(head)+len(e.Body))
	binary.BigEndian.PutUint32(b[sha256.Size:], uint32(len(head)))
	b = append(append(b, head...), e.Body...)
	sum := sha256.Sum256(b[sha256.Size:])
	copy(b, sum[:])
	return b, nil
}

// encoding returns a CBOR mode that preserves fractions of seconds.
func encoding() cbor.EncMode {
	mode, _ := cbor.EncOptions{Time: cbor.TimeRFC3339Nano}.EncMode() // the options are valid
	return mode
}

// decode is the inverse of encode. It returns errDamaged for any other input.
func decode(b []byte) (keyedEntry, error) {
	if len(b) < bodyOffset {
		return keyedEntry{}, errDamaged
	}
	sum := sha256.Sum256(b[sha256.Size:])
	size := int64(binary.BigEndian.Uint32(b[sha256.Size:]))
	if !bytes.Equal(sum[:], b[:sha256.Size]) || size > int64(len(b)-bodyOffset) {
		return keyedEntry{}, errDamaged
	}
	var d description
	if err := cbor.Unmarshal(b[bodyOffset:bodyOffset+size], &d); err != nil {
		return keyedEntry{}, errors.Join(errDamaged, err)
	}
	e := &Entry{Freshness: d.Terms, Status: d.Status, Line: d.Line, Form: Form{Body: b[bodyOffset+size:]}, vary: d.Vary}
	for _, f := range d.Fields {
		e.Fields = append(e.Fields, wire.Field{Name: f[0], Value: f[1], Kind: wire.KindOf(f[0])})
	}
	e.findValidators()
	return keyedEntry{Scope{d.App, d.Edition, d.Policy}, d.Key, e}, nil
}

// codings returns the Accept-Encoding value that selects this variant, or "" if the entry does not vary by it.
func (e *Entry) codings() string {
	for _, c := range e.vary {
		if c.Name == "accept-encoding" && len(c.Value) == 1 {
			return c.Value
		}
	}
	return ""
}
