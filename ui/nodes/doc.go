// Package nodes has the pages for the cluster, its nodes and its upgrade.
package nodes
