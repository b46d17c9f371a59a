// Package images provides images to a host without a server: a read-only registry that mirrors the servers, and the
// removal of images that are no longer used. Pins protect an image until its container exists.
package images
