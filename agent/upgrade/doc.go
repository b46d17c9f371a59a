// Package upgrade replaces the paas binary of one node on the leader's order.
//
// The node verifies the release's signature with its own keys, so neither an API token nor a server can make it run
// other code. It unpacks the binary into a staging directory next to the installed one, and runs it on trial: the
// process executes it in place. Only a binary that has become healthy is installed.
//
// So there is nothing to roll back. If the trial crashes, the host loses power, or the watchdog kills a trial that
// hangs, the service manager starts the installed binary, which finds the record of the trial and reports the failure.
package upgrade
