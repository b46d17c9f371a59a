// Package yamlfile parses untrusted YAML in bounded time and memory.
//
// The YAML library cannot be interrupted, and needs quadratic or exponential time for some input. So this package measures
// the text before it is parsed, and the nodes before they are decoded.
package yamlfile
