// Package servertest runs whole servers for tests, without Docker. A [Host] is a real server with a [StubAgent] in place
// of containers and [StubImages] in place of the builder, and a [Group] is a cluster of them. [InBubble] runs them in
// fake time on an in-memory network.
//
// Most subjects keep these tests in a folder named integration. Next to the internal tests of a package, they would make
// Go compile all importers of that package a second time.
//
// A package that uses it calls [Main] from its TestMain. Helpers that return no error fail the test themselves. A helper
// that only one package needs belongs to that package's tests.
package servertest
