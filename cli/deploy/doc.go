// Package deploy holds the commands that build and release apps, and that connect git repositories to them.
package deploy
