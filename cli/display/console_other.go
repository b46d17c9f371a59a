//go:build !windows

package display

import "io"

func enableEscapes(io.Writer) {}
