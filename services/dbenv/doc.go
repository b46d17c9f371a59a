// Package dbenv derives the variables that drivers and frameworks read, such as PGHOST, from DATABASE_URL.
//
// They are computed for each release and never stored. DATABASE_URL holds the only reference to the link, so whatever
// changes or removes it does the same to them.
package dbenv
