// Package mask hides secrets in the log and the errors of a build.
package mask
