// Package chunk stores a stream of bytes as deduplicated, compressed and encrypted chunks in packs, and reads it again.
//
// It defines the formats of packs and manifests, which ../DESIGN.md describes. It does not know where they are kept.
package chunk
