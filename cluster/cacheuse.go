package cluster

import (
	"cmp"
	"net/url"
	"strings"
)

// CacheUse holds an app's router cache statistics since the routers started.
type CacheUse struct {
	App     AppName `json:"app"`
	Entries int     `json:"entries"` // in memory
	Bytes   int64   `json:"bytes"`   // size of the entries
	// Hits counts requests served from the cache. Stale counts the hits that got a recently expired response.
	Hits  uint64 `json:"hits"`
	Stale uint64 `json:"stale"`
	// Kept counts responses from replicas that were cacheable, and Passed the responses that were not.
	Kept   uint64 `json:"kept"`
	Passed uint64 `json:"passed"`
	// Forgot counts the responses that a purge removed from memory, and ForgotCopies those removed from disk. Routers
	// set them only in their reply to a purge.
	Forgot       int `json:"-" cbor:"forgot,omitempty"`
	ForgotCopies int `json:"-" cbor:"forgot_copies,omitempty"`
}

// Add adds another router's statistics for the same app.
func (c *CacheUse) Add(o *CacheUse) {
	c.Entries, c.Bytes = c.Entries+o.Entries, c.Bytes+o.Bytes
	c.Forgot, c.ForgotCopies = c.Forgot+o.Forgot, c.ForgotCopies+o.ForgotCopies
	c.Hits, c.Stale, c.Kept, c.Passed = c.Hits+o.Hits, c.Stale+o.Stale, c.Kept+o.Kept, c.Passed+o.Passed
}

// HitPercent returns the percentage of requests served from the cache, or 0 if there were no requests.
func (c *CacheUse) HitPercent() float64 {
	all := c.Hits + c.Kept + c.Passed
	if all == 0 {
		return 0
	}
	return 100 * float64(c.Hits) / float64(all)
}

// MaxCachePaths bounds the paths of one purge.
const MaxCachePaths = 100

// ValidateCachePaths checks the paths of a purge. They are URL paths without host or query; a trailing * matches any
// suffix.
func ValidateCachePaths(paths []string) error {
	if len(paths) > MaxCachePaths {
		return Invalid("path", "nothing was purged").Because("%d paths are more than %d", len(paths), MaxCachePaths).WithHint("name what they have in common: /blog/*")
	}
	for _, p := range paths {
		switch {
		case !strings.HasPrefix(p, "/"):
			e := Invalid("path", "nothing was purged").Because("%.100q is no path: it has to begin with /", p)
			if path := pathOfURL(p); path != "" {
				return e.WithHint("name the path of that address: " + path)
			}
			return e.WithHint("name paths as the app gets them: /blog/*")
		case strings.ContainsFunc(p, func(c rune) bool { return c <= ' ' || c >= 0x7f || c == '?' || c == '#' }) || len(p) > 2000:
			return Invalid("path", "nothing was purged").Because("%.100q is no path as browsers send it", p).
				WithHint("leave out the query, as a path stands for all of its queries, and encode what is not ASCII: /caf%C3%A9")
		case strings.Contains(strings.TrimSuffix(p, "*"), "*"):
			return Invalid("path", "nothing was purged").Because("the * in %.100q is not at its end", p).WithHint("name the beginning: /blog/*")
		}
	}
	return nil
}

// pathOfURL returns the path of a full URL, or "" if text is not a URL or its path cannot be purged.
func pathOfURL(text string) string {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" {
		return ""
	}
	path := cmp.Or(u.EscapedPath(), "/")
	if ValidateCachePaths([]string{path}) != nil {
		return ""
	}
	return path
}
