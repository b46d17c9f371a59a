// Package source has the commands that connect an app to a Git repository.
package source
