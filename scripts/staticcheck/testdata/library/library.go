// Package library is only a dependency, so its findings are not reported, but its facts are used.
package library

import "fmt"

// Deprecated: use Logf.
func Old() {}

func Logf(format string, args ...any) { fmt.Printf(format, args...) }

func Double(n int) int { return 2 * n }

func unreported() {}
