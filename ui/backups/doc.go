// Package backups has the pages for backups of databases and volumes, and for the cluster's backup storage.
package backups
