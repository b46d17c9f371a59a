package cluster

import (
	"strings"
	"time"
	"unicode/utf8"
)

// Maintenance records that an app is in maintenance mode: visitors get a static page instead.
type Maintenance struct {
	Since time.Time `json:"since"`
	By    string    `json:"by"`
	// Page is the app's custom HTML page. If empty, routers serve their default page.
	Page string `json:"-" cbor:"page,omitempty"`
	// Own is set if there is a custom Page.
	Own bool `json:"own_page,omitempty"`
}

// MaxPageBytes limits a custom page. Every router keeps the page in memory and receives it with each route update.
const MaxPageBytes = 64 << 10

// ValidatePage checks that text is HTML in UTF-8, and at most MaxPageBytes long.
func ValidatePage(text string) error {
	e := Invalid("page", "the page cannot be shown to visitors")
	switch {
	case len(text) > MaxPageBytes:
		return e.Because("it has %d bytes, and %d are possible", len(text), MaxPageBytes).WithHint("keep pictures on another host, and the styles short")
	case !utf8.ValidString(text) || strings.ContainsRune(text, 0):
		return e.Because("it is no text in UTF-8").WithHint("give an HTML file")
	case !strings.Contains(text, "<"):
		return e.Because("it is no HTML").WithHint("begin it with: <!doctype html>")
	}
	return nil
}
