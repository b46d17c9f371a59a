// Package appcache remembers what a periodic loop derives from the records of each app, until one of them changes.
package appcache
