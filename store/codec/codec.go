package codec

import (
	"errors"
	"fmt"
	"io"

	"github.com/fxamacker/cbor/v2"
)

// encoding is RFC 8949's core deterministic encoding, with times in UTC to the
// nanosecond: equal values give equal bytes.
var encoding = newEncoding()

// decoding rejects unknown fields, because a server that skipped a field would reach a different state than its peers.
var decoding = newDecoding()

func newEncoding() cbor.EncMode {
	o := cbor.CoreDetEncOptions()
	o.Time = cbor.TimeRFC3339NanoUTC
	m, err := o.EncMode()
	if err != nil {
		panic("store: encoding options: " + err.Error())
	}
	return m
}

func newDecoding() cbor.DecMode {
	m, err := cbor.DecOptions{
		DupMapKey:         cbor.DupMapKeyEnforcedAPF,
		IndefLength:       cbor.IndefLengthForbidden,
		ExtraReturnErrors: cbor.ExtraDecErrorUnknownField,
		FieldNameMatching: cbor.FieldNameMatchingCaseSensitive,
		MaxArrayElements:  1 << 24, // a snapshot's largest table
		MaxMapPairs:       1 << 20,
	}.DecMode()
	if err != nil {
		panic("store: decoding options: " + err.Error())
	}
	return m
}

// Read decodes one value from r. Trailing data is an error.
func Read(r io.Reader, v any) error {
	dec := decoding.NewDecoder(r)
	if err := dec.Decode(v); err != nil {
		return err
	}
	if n, err := io.Copy(io.Discard, io.MultiReader(dec.Buffered(), r)); err != nil || n > 0 {
		return fmt.Errorf("%d trailing bytes: %w", n, errors.Join(err, io.ErrUnexpectedEOF))
	}
	return nil
}

// Marshal returns the canonical encoding of v.
func Marshal(v any) ([]byte, error) { return encoding.Marshal(v) }

// Unmarshal decodes data into v. It rejects unknown and duplicate fields.
func Unmarshal(data []byte, v any) error { return decoding.Unmarshal(data, v) }

// Write writes the canonical encoding of v to w.
func Write(w io.Writer, v any) error { return encoding.NewEncoder(w).Encode(v) }
