package carrier

import (
	"context"
	"net"
	"time"

	"golang.org/x/sys/unix"

	"paas/internal/wait"
)

// silenceTime is the time without an acknowledgement after which another host counts as gone.
const silenceTime = 20 * time.Second

// watchAcks calls gone if the other host stops acknowledging data, unless ctx ends first. The kernel would retransmit
// for 15 minutes, and keepalives cover only idle connections. TCP_USER_TIMEOUT would also end connections whose reader
// is merely slow.
func watchAcks(ctx context.Context, conn *net.TCPConn, gone func()) {
	for range wait.Every(ctx, silenceTime/4) {
		var info *unix.TCPInfo
		err := withDescriptor(conn, func(fd int) (err error) {
			info, err = unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
			return err
		})
		if err == nil && info.Retransmits > 2 && time.Duration(info.Last_ack_recv)*time.Millisecond > silenceTime {
			gone()
			return
		}
	}
}
