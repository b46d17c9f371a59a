// Package radix implements an immutable, sorted map whose versions can be compared in time proportional to their
// difference.
//
// A write copies only the path to its key, and the tree's shape depends only on its keys. Two versions therefore share
// all subtrees that were not written in between, and Diff skips those.
package radix
