// Package schema describes the keys of paas.toml. The parser in builder/detect takes its known keys from here, and the
// reference in docs/paas-toml.md and the JSON Schema are generated from the same table.
package schema
