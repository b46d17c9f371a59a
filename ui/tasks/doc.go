// Package tasks shows the progress and the result of long work that a form has started.
package tasks
