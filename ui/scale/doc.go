// Package scale has the pages for replica counts, resources and autoscaling.
package scale
