// Package archive stores backups: it compresses and encrypts them, copies them to other servers and to a bucket, and
// chooses the files that a restore needs. Their content is opaque to it.
//
// An archive is a directory of pieces. A piece is a full backup, a pack of the chunks that full backups share, or a segment
// of a database's log. Pieces are immutable and their names hold all metadata (piece.go), so any copy of the directory is
// usable without the cluster state. DESIGN.md describes the format.
package archive
