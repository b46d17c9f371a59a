// Package jdbc derives the variables that Java apps expect from a database URL, which JDBC drivers cannot read.
//
// They are computed whenever a container starts and are never stored, so they follow each change of the URL: a link, an
// unlink, a password rotation and a rollback.
package jdbc
