// Package hostmap provides a map from host names to values that is cheap to clone.
//
// A Map is split into shards, and a clone shares those that it does not change. A lookup costs little more than in one
// Go map; in a radix tree with 100,000 names it takes a microsecond longer.
package hostmap
