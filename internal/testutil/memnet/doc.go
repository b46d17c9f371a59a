// Package memnet is an in-memory network for tests. Its listeners and connections block on channels only, so servers
// that use it can run in a synctest bubble. Unlike net.Pipe, connections are buffered and can be half-closed, as
// TCP's are.
package memnet
