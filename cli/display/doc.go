// Package display formats what the CLI prints: colours, tables, wrapped text, errors and exit codes.
//
// Data goes to stdout; progress, headers and hints go to stderr. The package sends no requests.
package display
