package carrier

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"paas/internal/wait"
)

// bufferBytes is the buffer size per direction: one TLS record.
const bufferBytes = 16 << 10

// Serve relays the connections that a Client passes over agent. It returns when the Client is gone and all connections
// have ended.
func Serve(agent *os.File) error {
	conn, err := net.FileConn(agent)
	if err != nil {
		return fmt.Errorf("open the socket to the agent: %w", err)
	}
	pauses := wait.NewPauseDetector(minPause)
	done := make(chan struct{})
	defer close(done)
	detectPauses := sync.OnceFunc(func() { go pauses.Run(done) })
	var all sync.WaitGroup
	defer all.Wait()
	defer conn.Close()
	orders, ok := conn.(*net.UnixConn)
	if !ok {
		return errors.New("stdin is not a socket to an agent")
	}
	var open Counts[string]
	var routes sync.Map // of open connections, by their two sockets
	message, rights := make([]byte, 1024), make([]byte, unix.CmsgSpace(2*4))
	for {
		n, m, _, _, err := orders.ReadMsgUnix(message, rights)
		if errors.Is(err, io.EOF) || err == nil && n == 0 {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read from the agent: %w", err)
		}
		var o Order
		pair := sockets(rights[:m]) // fewer than two if this process is out of descriptors
		err = json.Unmarshal(message[:n], &o)
		if o.Cut {
			for key, route := range routes.Range {
				if both := key.([2]*net.TCPConn); route == o.Route {
					reset(both[:]...)
				}
			}
		}
		if len(pair) != 2 || err != nil || !open.Enter(o.App, o.MaxConns) {
			reset(pair...)
			continue
		}
		if o.Fenced {
			detectPauses()
		}
		routes.Store([2]*net.TCPConn(pair), o.Route)
		all.Go(func() {
			defer routes.Delete([2]*net.TCPConn(pair))
			defer open.Leave(o.App)
			carry(o, pair[0], pair[1], pauses)
		})
	}
}

// sockets returns the connections that came with a message.
func sockets(rights []byte) (conns []*net.TCPConn) {
	messages, _ := unix.ParseSocketControlMessage(rights) // the kernel wrote them
	for _, m := range messages {
		descriptors, _ := unix.ParseUnixRights(&m) // as above
		for _, fd := range descriptors {
			f := os.NewFile(uintptr(fd), "link")
			conn, _ := net.FileConn(f) // the caller notices the missing socket
			_ = f.Close()
			if tcp, ok := conn.(*net.TCPConn); ok {
				// A host that loses power, or a container that is removed, may close nothing.
				_ = tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: 10 * time.Second,
					Interval: 2 * time.Second, Count: 5})
				conns = append(conns, tcp)
			}
		}
	}
	return conns
}

// side is one end of a connection, which can stop sending and still receive.
type side interface {
	io.ReadWriter
	CloseWrite() error
}

// carry copies both ways until both sides have closed. If one side breaks, the other gets a reset.
func carry(o Order, container, other *net.TCPConn, pauses *wait.PauseDetector) {
	defer container.Close()
	defer other.Close()
	var near, far side = container, other
	if o.Secret != nil {
		secured, err := secure(other, o)
		if err != nil {
			reset(container, other)
			return
		}
		far = tunnel{secured, other}
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		go watchAcks(ctx, other, func() { reset(container, other) })
	}
	switch {
	case o.Fenced && o.Inbound:
		near = newFencedReader(container, pauses, func() error { return probeDatabase(context.Background(), container) })
	case o.Fenced:
		far = newFencedReader(other, pauses, func() error { return probeDatabase(context.Background(), other) })
	}
	var back sync.WaitGroup
	defer back.Wait()
	back.Go(func() {
		if copyOneWay(near, far) != nil {
			reset(container, other)
		}
	})
	if copyOneWay(far, near) != nil {
		reset(container, other)
	}
}

// copyOneWay copies until EOF and returns only read errors. A side that rejects writes may still have sent a final
// message, such as why it refuses a client; the other direction forwards that and then ends.
func copyOneWay(to, from side) error {
	buffer := make([]byte, bufferBytes)
	for {
		n, err := from.Read(buffer)
		if n > 0 {
			if _, err := to.Write(buffer[:n]); err != nil {
				return nil
			}
		}
		if errors.Is(err, io.EOF) {
			_ = to.CloseWrite() // ignored, like a write error
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// reset closes connections with a TCP reset.
func reset(conns ...*net.TCPConn) {
	for _, c := range conns {
		_ = c.SetLinger(0) // fails only on a closed one
		_ = c.Close()
	}
}
