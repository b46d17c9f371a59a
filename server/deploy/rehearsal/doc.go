// Package rehearsal tries a release on copies of its app's databases.
//
// A rehearsal is a child app without routes, whose own children are the copies. Its links have the host names of the
// parent's, and the copies have the logins of the originals, so every variable and file works as it is. The release
// command runs there, then the new release, and then the current one.
//
// A rehearsal ends with its request, as a build does. Only its cleanup outlasts a leader: each leader destroys the
// rehearsal apps that none of its requests uses.
package rehearsal
