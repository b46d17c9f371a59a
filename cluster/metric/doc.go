// Package metric has the catalog of the platform's metrics, and the samples in which nodes report them. Samples are not
// part of the cluster's state; package telemetry stores them.
package metric
