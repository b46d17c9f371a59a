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
		runtime.AddCleanup(new(*byte), func(percent int) { debug.SetGCPercent(percent) }, debug.SetGCPercent(startPercent))
	}
}
