// Package idtokentest is a fake OpenID Connect issuer for tests, with the claims that the references of GitHub Actions,
// GitLab CI/CD and Forgejo Actions describe.
package idtokentest
