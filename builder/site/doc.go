// Package site is the file server for static sites. It is also built as a separate program (builder/site/program), so
// that a site's image and memory hold nothing else. It imports no other part of the builder.
//
// Finish compresses a site's files while its image is built. Serve reads _redirects, _headers and the rules that package
// convert imported once, at startup. For each request it looks for the file first, and then for the first matching
// redirect; a redirect whose status ends in ! overrides the file. Other requests get the index page of a single-page
// app, or the nearest 404.html.
package site
