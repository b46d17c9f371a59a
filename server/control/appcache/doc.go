// Package appcache caches values that are derived from the records of each app, until one of them changes.
package appcache
