// Package catalogs serves the templates of the Git repositories that operators add.
//
// The state has only each catalog's URL and commit. The leader keeps the templates of that commit in memory, and a new
// leader fetches the same commit again. A branch is read only when an operator adds or updates a catalog.
package catalogs
