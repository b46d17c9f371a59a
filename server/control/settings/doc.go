// Package settings serves the cluster settings, stores what the flags of servers seed, and tells routers of changes.
// Package cluster/setting has the keys and rules, and features read the values from control.Plane.
package settings
