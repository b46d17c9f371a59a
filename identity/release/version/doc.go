// Package version orders the versions of paas, and knows which versions of Go may build it.
package version
