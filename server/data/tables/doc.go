// Package tables lets users read the tables of SQL databases, run read-only queries, and find slow queries and locks.
package tables
