package quiet

import (
	"os"
	"runtime"
	"runtime/debug"
)

// startPercent lets the heap grow to 16 MB before the first collection. By default Go collects twice while the libraries
// are initialized, which takes a sixth of a short command's time.
const startPercent = 400

// postponeCollection delays the first garbage collection, unless GOGC is set. Later ones have the usual pace.
func postponeCollection() {
	if os.Getenv("GOGC") == "" {
		runtime.AddCleanup(new(*byte), restorePercent, debug.SetGCPercent(startPercent))
	}
}

// restorePercent ends startPercent, unless the program has chosen another value meanwhile.
func restorePercent(percent int) {
	if chosen := debug.SetGCPercent(percent); chosen != startPercent {
		debug.SetGCPercent(chosen)
	}
}
