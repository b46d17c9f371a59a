// Package increment is the protocol in which a node sends only those parts of a volume that the last backup lacks.
//
// A snapshot is a sequence of entries, such as the files of a tar. The leader sends the keys of the entries that it has, and
// ends its input. The node sends further entries, which continue that numbering, and finally the numbers of the entries that
// make up the snapshot. The leader never interprets a key or the content of an entry.
package increment
