// Package docs embeds the manual, so that "paas help" shows the same pages as the repository.
package docs

import "embed"

// Pages holds the manual's Markdown files.
//
//go:embed *.md
var Pages embed.FS
