package socket

import (
	"net"
	"os"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Poller waits for data on quiet connections, so that these need no goroutine. It has one goroutine while a Reader is
// open. The zero value is ready; it is safe for concurrent use.
type Poller struct {
	mu      sync.Mutex
	epoll   *os.File // nil without readers
	fd      int      // of epoll
	readers map[int32]*Reader
	last    int32 // the newest key of readers; file descriptors would be reused too early
}

// NewReader takes over the reads and the read deadline of c, which must survive a timeout. If c cannot be polled, the
// Reader blocks like c.
func (p *Poller) NewReader(c net.Conn) *Reader {
	r := &Reader{conn: c}
	t := tcpConn(c)
	if t == nil {
		return r
	}
	raw, err := t.SyscallConn()
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil || p.epoll == nil && p.open() != nil {
		return r
	}
	p.last++
	for p.readers[p.last] != nil {
		p.last++
	}
	r.poller, r.raw, r.key, r.epoll, r.operation = p, raw, p.last, p.fd, unix.EPOLL_CTL_ADD
	p.readers[r.key] = r
	r.setDeadline(PastDeadline())
	return r
}

func (p *Poller) open() error {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return err
	}
	_ = unix.SetNonblock(fd, true) // makes Go poll the file
	f := os.NewFile(uintptr(fd), "epoll")
	raw, err := f.SyscallConn()
	if err == nil {
		err = f.SetWriteDeadline(PastDeadline()) // fails unless Go polls it
	}
	if err != nil {
		_ = f.Close()
		return err
	}
	p.epoll, p.fd, p.readers = f, fd, map[int32]*Reader{}
	go func() { _ = raw.Read(p.dispatch) }() // until f is closed
	return nil
}

// dispatch wakes the readers that have data. It always asks to be called again.
func (p *Poller) dispatch(fd uintptr) bool {
	var events [64]unix.EpollEvent
	for {
		got, _, err := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, fd, uintptr(unsafe.Pointer(&events)), uintptr(len(events)), 0, 0, 0)
		n := int(got) // -1 after an error
		for _, e := range events[:max(n, 0)] {
			p.mu.Lock()
			r := p.readers[e.Fd]
			p.mu.Unlock()
			if r != nil {
				r.wake()
			}
		}
		if n < len(events) && err != unix.EINTR {
			return false
		}
	}
}

func (p *Poller) remove(r *Reader) {
	var unused *os.File
	p.mu.Lock()
	delete(p.readers, r.key)
	if len(p.readers) == 0 {
		unused, p.epoll, p.readers = p.epoll, nil, nil
	}
	p.mu.Unlock()
	if unused != nil {
		_ = unused.Close() // waits for dispatch
	}
}
