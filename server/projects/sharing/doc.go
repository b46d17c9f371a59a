// Package sharing keeps the shared variables of a project, and passes them on to its apps.
//
// A change is one command on the project. The leader then gives each app the values in a release of its own, in the order of
// their dependencies, and stops at the first failure. An app's config therefore stays complete, and a rollback restores all
// of it. Each app records the revision that it has tried, so a rollback holds until the next change, and a new leader
// continues with the next app.
package sharing
