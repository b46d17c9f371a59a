package mesh

import (
	"time"

	"golang.org/x/sys/unix"
)

// setUserTimeout closes the socket when sent data stays unacknowledged for d.
func setUserTimeout(fd uintptr, d time.Duration) {
	// Without the option, keep-alives find a dead peer later.
	_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(d/time.Millisecond))
}
