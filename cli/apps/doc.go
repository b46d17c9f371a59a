// Package apps holds the commands that create, configure, scale and inspect apps.
package apps
