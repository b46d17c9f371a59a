// Package imageupdates finds newer versions of prebuilt images, and deploys them by each app's policy.
//
// The leader asks a registry only for an app with a policy, or at a user's request. In a maintenance window it backs up
// the app's data, and deploys the digest that it has found. The scheduler rolls back a release that fails, as after any
// deployment. The backups are the restore point of that release, for a rollback with data. An update is a phase in the
// app's record and makes at most one release, so a new leader finishes it.
//
// decide.go has the decisions, as pure functions of the state.
package imageupdates
