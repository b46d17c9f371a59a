// Package install holds the commands "paas install" and "paas uninstall".
//
// Package service does the work on the host. For another host, this package copies a Linux binary there with the
// system's ssh and runs it with the request in a file. The user's SSH configuration, agent and jump hosts therefore
// apply, and no secret appears on a command line.
package install
