// Clock is paas with a wall clock that a drill can set, on linux/amd64. It adds the seconds in the file that has the
// host's name, in the directory offsets. The monotonic clock is unchanged, as after "date --set".
package main

import (
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"paas/cli"
)

var (
	offsets string // set by the linker
	offset  int64  // seconds; read by the hook
)

// installHook wraps the clock_gettime that the runtime calls. Unlike an overlay of package time, that needs no other
// package to be compiled again.
func installHook()

func main() {
	host, _ := os.Hostname() // without one there is no offset
	read := func() {
		text, _ := os.ReadFile(filepath.Join(offsets, host))
		if seconds, err := strconv.ParseInt(string(text), 10, 64); err == nil {
			atomic.StoreInt64(&offset, seconds)
		}
	}
	read()
	installHook()
	go func() {
		for range time.Tick(100 * time.Millisecond) {
			read()
		}
	}()
	os.Exit(cli.Main(os.Args, os.Stdin, os.Stdout, os.Stderr))
}
