// Package testregistry is an image registry on loopback for tests of pulls. Like Docker Hub, it hands out bearer tokens,
// denies private repositories to other users, serves multi-platform indexes and can refuse with a rate limit.
package testregistry
