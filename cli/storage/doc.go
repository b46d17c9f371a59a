// Package storage holds the commands for database services, volumes and their backups.
package storage
