// Package apps serves the API for apps: creation, renaming, config, scaling, maintenance mode, traffic rules and the
// response cache.
package apps
