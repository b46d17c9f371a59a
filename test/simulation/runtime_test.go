package simulation

import (
	"context"
	"runtime/pprof"
	"time"
	"unsafe"
)

// goOn starts a goroutine that reads the clock of h, as do all goroutines that it starts. The label's value aliases
// h.clockOffset, which the runtime of scripts/simulate adds to the time.
func goOn(h *host, f func()) {
	offset := unsafe.String((*byte)(unsafe.Pointer(&h.clockOffset)), unsafe.Sizeof(h.clockOffset))
	go pprof.Do(context.Background(), pprof.Labels("clock", offset), func(context.Context) { f() })
}

// hasHostClocks reports whether the runtime is that of scripts/simulate. It must be called in a bubble.
func hasHostClocks() bool {
	now := make(chan time.Time)
	goOn(&host{clockOffset: time.Hour}, func() { now <- time.Now().UTC() })
	return (<-now).Sub(time.Now().UTC()) == time.Hour
}
