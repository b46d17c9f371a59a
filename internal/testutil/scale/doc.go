// Package scale builds large clusters and measures CPU time for the benchmarks of "make bench-scale".
package scale
