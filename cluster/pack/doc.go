// Package pack is the compact binary encoding of metrics, which nodes send to the leader and the leader to the servers.
// It uses varints and no reflection, because a large cluster sends hundreds of thousands of values per second.
//
// Its output is part of the protocols between nodes, so the encoding of a type must never change.
package pack
