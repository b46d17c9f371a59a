// Package create has the pages that create an app from a Git repository, an image, a template, a Compose file or the
// sample.
package create
