// Package autoscale changes the number of replicas according to their load, including scale to zero. Package scheduler
// makes the decisions; this package supplies their input and proposes the result.
package autoscale
