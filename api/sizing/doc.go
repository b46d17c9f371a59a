// Package sizing suggests the memory settings of process types from their metrics.
package sizing
