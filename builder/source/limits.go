package source

import "cmp"

// Limits bound the size of a source tree. A zero field means its default.
type Limits struct {
	// ContextBytes limits a build context. The default is 1 GiB.
	ContextBytes int64
	// UnpackedBytes limits an unpacked archive. The default is 2 GiB.
	UnpackedBytes int64
	// Files limits the number of entries. The default is 100,000.
	Files int
}

func (l Limits) withDefaults() Limits {
	return Limits{
		ContextBytes:  cmp.Or(l.ContextBytes, 1<<30),
		UnpackedBytes: cmp.Or(l.UnpackedBytes, 2<<30),
		Files:         cmp.Or(l.Files, 100_000),
	}
}
