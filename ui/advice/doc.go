// Package advice shows fixes in the browser: a command becomes a link to a page, and a flag becomes a field.
package advice
