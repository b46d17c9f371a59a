// Package manual finds sections of the manual in docs/ by topic or by search, and formats them for a terminal.
package manual
