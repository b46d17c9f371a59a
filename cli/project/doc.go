// Package project has the commands for Compose projects: paas apply, projects, export and templates.
package project
