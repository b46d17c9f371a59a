// Package githubtest is a fake GitHub Enterprise server for tests. It follows GitHub's reference for the manifest flow,
// the JWTs of Apps, and installation tokens.
package githubtest
