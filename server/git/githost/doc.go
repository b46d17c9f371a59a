// Package githost serves git push and fetch over HTTP, including Git LFS. It deploys pushed commits to apps and projects,
// and acknowledges a push only when a majority of the servers has its objects. It also deletes old branches of apps, and
// the objects that they no longer need. A project's repository is handled as that of its cluster.State.RepositoryOwner.
package githost
