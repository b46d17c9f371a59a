package tunnel

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/fxamacker/cbor/v2"

	"paas/agent/gateway"
	"paas/cluster"
)

const (
	// tunnelVersion is of the preface: another one is refused.
	tunnelVersion = 1
	// linkVersion marks prefaces with a Link, so that hosts without a gateway refuse them.
	linkVersion = 2
	// publicVersion marks prefaces whose Link comes from a public port. Only its To and Port are used.
	publicVersion = 3
	// udpLinkVersion and udpPublicVersion are the same for a UDP flow. Older hosts refuse them.
	udpLinkVersion, udpPublicVersion = 4, 5
	// advertsVersion asks for a router's adverts about the floating address. Older hosts refuse it.
	advertsVersion = 6
	// prefaceLimit bounds a preface: an ID, a name and an address.
	prefaceLimit = 512
)

// preface is the first message of a tunnel, with the requested replica and its expected address. Without an Allocation
// it requests an echo; see Server.echo.
type preface struct {
	Version    uint8                `cbor:"1,keyasint"`
	Allocation cluster.AllocationID `cbor:"2,keyasint,omitempty"`
	Instance   string               `cbor:"3,keyasint,omitempty"` // for logs
	Address    string               `cbor:"4,keyasint,omitempty"` // IP:port of the container
	Link       *gateway.Call        `cbor:"5,keyasint,omitempty"` // in place of the three above
	// LongLived is set for a WebSocket or an event stream. Older nodes ignore it.
	LongLived bool `cbor:"6,keyasint,omitempty"`
}

// write sends p: two bytes of length, then CBOR.
func (p preface) write(w io.Writer) error {
	data, err := cbor.Marshal(p)
	if err != nil {
		return fmt.Errorf("encode tunnel preface: %w", err)
	}
	if len(data) > prefaceLimit {
		return fmt.Errorf("tunnel preface of %d bytes is too long", len(data))
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(data))), data...))
	return err
}

// readPreface reads exactly one preface.
func readPreface(r io.Reader) (preface, error) {
	var head [2]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return preface{}, err
	}
	n := binary.BigEndian.Uint16(head[:])
	if n > prefaceLimit {
		return preface{}, fmt.Errorf("tunnel preface of %d bytes is too long", n)
	}
	data := make([]byte, n)
	if _, err := io.ReadFull(r, data); err != nil {
		return preface{}, err
	}
	var p preface
	if err := cbor.Unmarshal(data, &p); err != nil {
		return preface{}, fmt.Errorf("decode tunnel preface: %w", err)
	}
	return p, p.validate()
}

func (p preface) validate() error {
	if p.Version >= linkVersion && p.Version <= udpPublicVersion && p.Link != nil {
		return nil
	}
	if p == (preface{Version: advertsVersion}) {
		return nil
	}
	if p.Version != tunnelVersion || p.Link != nil {
		return cluster.Invalid("version", "unsupported tunnel version %d", p.Version)
	}
	if p.Allocation == "" {
		return nil
	}
	_, err := cluster.ParseAddress("address", p.Address)
	return err
}

// tunnelStatus is the one-byte response to a preface. The zero value is never sent.
type tunnelStatus uint8

const (
	tunnelOpen      tunnelStatus = iota + 1 // the container's data follows
	tunnelNotThere                          // the replica does not run at that address
	tunnelRefused                           // its container took no connection
	tunnelForbidden                         // the caller is not authorized
	tunnelFull                              // this host has as many tunnels as it can bear
	tunnelMalformed                         // the preface was not understood
)

func (s tunnelStatus) String() string {
	switch s {
	case tunnelOpen:
		return "open"
	case tunnelNotThere:
		return "the replica is no longer running there"
	case tunnelRefused:
		return "cannot connect to its container"
	case tunnelForbidden:
		return "this node has no router and may not connect to it"
	case tunnelFull:
		return "its node has too many connections from routers"
	case tunnelMalformed:
		return "its node runs a different version of paas"
	}
	return fmt.Sprintf("unknown status %d", uint8(s))
}
