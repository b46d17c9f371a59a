// Package githubapp registers the cluster as a GitHub App, and gets tokens for the repositories where it is installed.
package githubapp
