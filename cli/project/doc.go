// Package project has the commands for Compose projects: paas plan, apply, export and templates.
package project
