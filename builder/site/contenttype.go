package site

import (
	"mime"
	"path"
	"strings"

	"paas/cluster"
)

var (
	// hexNameRE and mixedNameRE match file names with a bundler's content hash: app.3f2a9c1b.js, index-BkT3x9aQ.css.
	hexNameRE   = cluster.Pattern(`[.-]([0-9a-f]{8,64})\.[a-z0-9]+$`)
	mixedNameRE = cluster.Pattern(`-([A-Za-z0-9_-]{8})\.(js|mjs|css|woff2)$`)
)

// cacheControl lets browsers cache files with a content hash forever. Other files are revalidated each time, which
// mostly results in a 304.
func cacheControl(name string) string {
	base := path.Base(name)
	if m := hexNameRE().FindStringSubmatch(base); m != nil && path.Ext(base) != ".html" &&
		strings.ContainsAny(m[1], "abcdef") && strings.ContainsAny(m[1], digits) {
		return immutable
	}
	if m := mixedNameRE().FindStringSubmatch(base); m != nil && strings.ContainsAny(m[1], digits) &&
		strings.ToLower(m[1]) != m[1] {
		return immutable
	}
	return "no-cache"
}

const (
	digits    = "0123456789"
	immutable = "public, max-age=31536000, immutable"
	// routerCacheControl lets the platform's routers cache a file. It cannot change during its release, and routers
	// evict it when the release ends.
	routerCacheControl = "public, max-age=31536000"
)

// contentTypes lists the types that Go does not know. A scratch image has no mime.types.
var contentTypes = map[string]string{
	".txt": "text/plain; charset=utf-8", ".md": "text/markdown; charset=utf-8", ".csv": "text/csv; charset=utf-8",
	".map": "application/json", ".webmanifest": "application/manifest+json", ".ico": "image/vnd.microsoft.icon",
	".woff": "font/woff", ".woff2": "font/woff2", ".ttf": "font/ttf", ".otf": "font/otf",
	".mp4": "video/mp4", ".webm": "video/webm", ".mp3": "audio/mpeg", ".ogg": "audio/ogg", ".wav": "audio/wav",
	".zip": "application/zip", ".gz": "application/gzip", ".atom": "application/atom+xml", ".rss": "application/rss+xml",
	".yaml": "application/yaml", ".yml": "application/yaml", ".ics": "text/calendar; charset=utf-8",
}

func contentType(name string) string {
	if path.Base(name) == "apple-app-site-association" { // Apple requires this type and forbids an extension
		return "application/json"
	}
	ext := strings.ToLower(path.Ext(name))
	if t, ok := contentTypes[ext]; ok {
		return t
	}
	if t := mime.TypeByExtension(ext); t != "" {
		return t
	}
	return "application/octet-stream"
}
