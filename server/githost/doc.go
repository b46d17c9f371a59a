// Package githost serves git push and fetch over HTTP, including Git LFS. It deploys pushed commits, and acknowledges a
// push only when a majority of the servers has its objects. It also deletes old branches, and the objects that
// nothing needs any more.
package githost
