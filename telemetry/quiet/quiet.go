package quiet

import (
	"io"
	"log"
	"os"
	"runtime"
	"strconv"
)

// maxProcsVariable is the environment variable that sets Go's parallelism. The libraries do not change the value if it is
// set.
const maxProcsVariable = "GOMAXPROCS"

// set is true if this package set the variable.
var set = begin()

func begin() bool {
	log.SetOutput(io.Discard)
	postponeCollection()
	return os.Getenv(maxProcsVariable) == "" && os.Setenv(maxProcsVariable, strconv.Itoa(runtime.GOMAXPROCS(0))) == nil
}

// End restores the standard logger and the environment. Programs call it first.
func End() {
	log.SetOutput(os.Stderr)
	if set {
		_ = os.Unsetenv(maxProcsVariable) // cannot fail for a valid name
	}
}
