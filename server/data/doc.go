// Package data groups the features that keep the data of apps: databases, volumes, and their backups.
package data
