// Package forgetest has fakes of GitHub and GitLab for tests, written from their REST API references. They serve real
// Git repositories, and the routes that package forge uses. Gitea is tested with the real program; see internal/testutil/gitea.
package forgetest
