// Package instant evaluates simple PromQL on the latest samples in memory, so that alerts do not depend on the metrics
// store. It supports metric names, numbers, time(), floor(), arithmetic, comparisons, and the operators and, or and
// unless. It does not support label matchers, ranges or aggregations.
package instant
