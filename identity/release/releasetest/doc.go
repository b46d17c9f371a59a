// Package releasetest makes signed releases for tests.
package releasetest
