// Package version orders the versions of paas.
package version
