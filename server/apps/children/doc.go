// Package children creates review apps and test apps with their temporary databases. The store destroys them when
// their review, build or parent ends, so nothing here has to clean up.
package children
