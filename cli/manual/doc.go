// Package manual finds sections of the manual in docs/ by topic, and formats them for a terminal.
package manual
