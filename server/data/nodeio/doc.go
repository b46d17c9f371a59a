// Package nodeio runs the scripts of database recipes, and reads volumes, on the nodes that have the data. Packages
// backups, volumes and databases share it.
package nodeio
