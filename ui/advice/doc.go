// Package advice rewrites the API's messages for the browser: a CLI command becomes a page, and a flag a field.
package advice
