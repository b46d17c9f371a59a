// Package model drives a cluster through its API with random operations, in fake time. There is one world: any user can
// try any operation (operations_test.go) on any app, project or environment (world_test.go).
//
// After each step the test collects the facts that users can observe (facts_test.go). A step may change only the
// facts that its operation asks to change, and a refused step none. The facts do not come from the server's own judgment
// of a change. The test sends anonymous requests to the route table (access_test.go), and follows the variables of
// each replica to a database (connections_test.go). No user may come to know a secret without the role for it
// (secrets_test.go), and each preview must equal what then happens (previews_test.go).
//
// A new feature adds its operations and its facts.
//
// Scripted tests that need the same world, such as those of data rollbacks, are here too. All have the build tag slow.
package model
