// Package inspect tells how a source tree would be built and what its app needs, without running any of it.
package inspect
