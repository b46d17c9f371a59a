// Package datarefs finds the databases and volumes that an app's variables, files and mounts refer to. Rollbacks and
// Compose plans use it to keep an app with its data, and to name each change that would not.
package datarefs
