package display

import (
	"io"
	"os"

	"golang.org/x/sys/windows"
)

// enableEscapes makes a console interpret ANSI escape sequences.
func enableEscapes(w io.Writer) {
	var mode uint32
	if f, ok := w.(*os.File); ok && windows.GetConsoleMode(windows.Handle(f.Fd()), &mode) == nil {
		// Every version of Windows that Go supports has this mode.
		_ = windows.SetConsoleMode(windows.Handle(f.Fd()), mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING)
	}
}
