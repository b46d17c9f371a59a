// Package schema is the table of the keys of paas.toml. A row decodes, checks, documents and exports its key, for
// paas.toml, for x-paas in Compose files, and for flags with the same meaning. Rules that span several keys are in
// builder/detect. The reference in docs/reference/paas-toml.md and the JSON Schema are generated from the table.
package schema
