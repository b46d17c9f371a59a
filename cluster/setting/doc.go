// Package setting defines the cluster settings that users see: their keys, valid values and defaults, and the rules by
// which the flags of servers seed them. Everything here is pure; cluster.Settings stores the values.
package setting
