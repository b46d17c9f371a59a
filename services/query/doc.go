// Package query writes the SQL with which users read the tables and the activity of a database, and parses the results.
// The scripts services.ReadOnly and services.Inspect run it.
package query
