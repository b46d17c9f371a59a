// Package mesh connects the hosts of a cluster. Each host has one port, which splits connections by their ALPN protocol
// and verifies the peer's certificate; a Dialer finds a node by its ID. These connections carry each agent's session
// with a server, the frames of terminals, and pieces of images.
//
// Both ends of each protocol are here. Versions may differ by one release: messages are CBOR, and unknown fields are
// ignored.
package mesh
