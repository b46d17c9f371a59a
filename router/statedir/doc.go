// Package statedir reads and writes the files that a router keeps between restarts.
package statedir
