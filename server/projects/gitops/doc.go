// Package gitops applies the Compose file of a commit to a project, or to the environment of a review.
//
// A commit may change code, but must not gain rights or remove data. It is therefore applied with the rights of a developer
// of its project, and is held if it has one of the effects that unattended work must ask for; see package effect.
// An approval names the commit and those reasons, and lends the rights of the
// approving user. All steps compare the file with the state, so a new leader simply applies the commit again.
//
// A change of the shared variables applies the last commit again. If a user has rolled a service back meanwhile, the commit
// is held, and only the other services get the change. The store cannot judge that as an effect, because the same release
// is intended when it comes from the next commit.
//
// A push has a user who waits for it, so nothing is held in the state. It is refused with the ID of its approval, and the
// approving user repeats it with that ID.
package gitops
