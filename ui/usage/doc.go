// Package usage loads the memory, CPU and disk space of several apps, for the template "usage".
package usage
