// Package sourcestore keeps the sources of running builds and tasks on a majority of the servers, so that the next leader can
// finish a push or an upload. A source is deleted when no build or task names it any more.
package sourcestore
