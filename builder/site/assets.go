package site

import (
	"path"
	"strings"

	"paas/cluster"
)

// bundleRE matches the scripts, styles and fonts of bundlers, whose hashes cacheControl does not all trust:
// index-BkTqxzaQ.js, page.CzN1_x2B.css, 12.3f2a9c1b.chunk.js, Bx3kQ9aZ.js.
var bundleRE = cluster.Pattern(`(?:^|[.-])([A-Za-z0-9_-]{8}|[0-9a-f]{8,64})(?:\.chunk|\.min)?\.(?:m?js|css|wasm|woff2?|ttf)$`)

// IsHashedAsset reports whether a file, or the one that it is a compressed form of, has a content hash in its name and is
// of a kind that pages load. Documents are not, because a user who deletes one expects it to be gone.
func IsHashedAsset(name string) bool {
	for _, e := range encodings {
		name = strings.TrimSuffix(name, e.suffix)
	}
	if m := bundleRE().FindStringSubmatch(path.Base(name)); m != nil {
		return strings.ContainsAny(m[1], digits) || strings.ToLower(m[1][1:]) != m[1][1:]
	}
	return cacheControl(name) == immutable && strings.HasPrefix(contentType(name), "image/") ||
		strings.Contains("/"+name, "/_next/static/") && path.Ext(name) != ".map"
}
