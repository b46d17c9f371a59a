// Package registries manages the logins with which builds pull private images.
//
// A login belongs to one app or to all. Its password is encrypted in the state, because any server may lead and build.
// An app's login can be saved before the app is created.
// Nodes never see a password: they pull from the cluster's own registry.
package registries
