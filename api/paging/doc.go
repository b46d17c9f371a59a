// Package paging selects one page of a list, for all lists of the API.
//
// A cursor holds the sort key of an item, not its position. So a client that follows the cursors sees each item that
// exists throughout exactly once, whatever else is added or removed in between.
package paging
