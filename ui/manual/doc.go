// Package manual serves the manual in docs/ as pages of the dashboard.
package manual
