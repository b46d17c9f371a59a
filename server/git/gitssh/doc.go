// Package gitssh serves git over SSH. It is a bridge to the API's smart HTTP routes: each command becomes requests
// with a ticket for the client's key. So roles, limits, the push hook and forwarding to the leader are those of HTTPS.
// There is no shell, terminal, subsystem or forwarding.
package gitssh
