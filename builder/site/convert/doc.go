// Package convert translates the redirects, rewrites and headers of netlify.toml and vercel.json into the formats of
// _redirects and _headers. It runs in the builder, so that the site's server needs no parser for these files. Every
// rule is either converted or named in a warning.
package convert
