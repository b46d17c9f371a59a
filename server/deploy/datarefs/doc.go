// Package datarefs owns the references from an app's variables to its databases, and finds the data that variables,
// files and mounts lead to.
//
// A reference is a link and a part. It is stored next to the text that it has filled in, so a replica's environment
// changes only with a release. Relinking, rotation, review apps and clones rewrite the marked text. A value that was
// pasted, or that an older version stored, is converted when it is read, and stored with its references when it is next
// written. Only convert.go searches text for the parts of a database.
package datarefs
