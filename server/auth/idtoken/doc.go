// Package idtoken checks the OpenID Connect ID tokens of CI jobs against CI rules. It knows the claims of GitHub
// Actions, GitLab CI/CD and Forgejo Actions.
package idtoken
