// Package source moves source trees: from a work tree into an archive, from an archive onto the server's disk, and
// from there to the Docker Engine as a build context.
//
// Source trees are untrusted. All access goes through an os.Root, symbolic links are copied but never followed out of
// the tree, and Limits bound the size.
package source
