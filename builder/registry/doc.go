// Package registry is the OCI registry that each server embeds. It stores the images of releases, copies missing
// images from other servers, verifies stored content against its digests, and collects garbage.
//
// Invariants: an image that is listed is complete; damaged content is removed and fetched again, never served;
// garbage collection and pushes exclude each other. The package does not talk to the Docker Engine.
package registry
