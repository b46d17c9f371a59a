// Package health derives the health of apps and replicas from API responses. Its functions are pure.
package health
