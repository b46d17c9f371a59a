// Package readiness groups the features that judge whether a cluster is ready for production, and whether it would
// survive the loss of a node or a zone.
package readiness
