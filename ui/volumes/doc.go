// Package volumes has the pages for volumes.
package volumes
