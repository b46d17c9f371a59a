// Package docs embeds and searches the manual, so that "paas help" and the dashboard show the same pages as the repository.
package docs

import "embed"

// Pages holds the manual's Markdown files, and the files that they link to.
//
//go:embed *.md */*.md *.svg *.json
var Pages embed.FS
