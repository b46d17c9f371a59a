// Package heldport gives tests loopback ports that stay theirs while nothing listens there.
// A port that a test merely closes may go to any other process at once.
package heldport
