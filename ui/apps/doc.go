// Package apps has an app's overview, metrics, config and settings pages.
package apps
