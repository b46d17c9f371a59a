// Package gitea runs a real Gitea on loopback for tests, with helpers for users, repositories, pull requests and commit
// statuses. PAAS_GITEA names the program; "scripts/host gitea" installs it and prints its path.
package gitea
