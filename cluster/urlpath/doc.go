// Package urlpath matches the paths of HTTP requests against prefixes.
//
// A path is always in the form that the client sent: percent-encoded, and
// without the query. Before a prefix decides anything, check the path with
// [Ambiguous], because an app may resolve it to one outside the prefix.
package urlpath
