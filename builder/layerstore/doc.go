// Package layerstore reads images from the files of Docker's overlay2 image store, because the Engine API exports only
// whole images, or compresses them slowly.
//
// Those files are not a public interface. The package never changes them, and verifies configurations and layers
// against their digests, so an unknown format causes an error and never a wrong image.
package layerstore
