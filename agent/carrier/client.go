package carrier

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// SecretBytes is the length of Order.Secret.
const SecretBytes = 32

// Order describes how to relay a pair of sockets. Its JSON names are fixed, because agent and carrier can have
// different versions during an upgrade.
type Order struct {
	// App opened the connection. The connection is reset if App already has MaxConns connections open.
	App      string
	MaxConns int `json:"Most"`
	// Secret encrypts the second socket; nil if both connect to containers on this host.
	Secret []byte
	// Inbound is set on the host that accepted the call.
	Inbound bool `json:"Answers"`
	// Fenced is set if the connection leads to a database on this host that has a standby. After a pause of the host,
	// its responses are held until it proves to be the primary still.
	Fenced bool
	// Route identifies the connection's destination. An order with Cut has no sockets, and resets all connections of
	// its route.
	Route string
	Cut   bool
}

// Client starts a carrier when one is needed, and passes connections to it. It is safe for concurrent use.
type Client struct {
	command []string

	mu     sync.Mutex
	orders *net.UnixConn // nil while there is no carrier; guarded by mu
}

// NewClient returns a Client that starts carriers with command, which must run Serve on its standard input.
func NewClient(command []string) *Client { return &Client{command: command} }

// orderTime limits the wait for an unresponsive carrier, which is then replaced.
const orderTime = 5 * time.Second

// Carry hands a container's socket and its peer to the carrier. The caller closes its own copies afterwards.
func (c *Client) Carry(o Order, container, other *net.TCPConn) error {
	message, err := json.Marshal(o)
	if err != nil {
		return fmt.Errorf("encode an order for the carrier: %w", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return withDescriptor(container, func(a int) error {
		return withDescriptor(other, func(b int) error {
			rights := unix.UnixRights(a, b)
			if c.orders != nil && c.send(message, rights) == nil {
				return nil
			}
			if err := c.start(); err != nil {
				return fmt.Errorf("start the carrier: %w", err)
			}
			return c.send(message, rights)
		})
	})
}

// Cut resets the connections of a route. Connections in the carrier of an earlier agent end only when their host falls
// silent.
func (c *Client) Cut(route string) {
	message, _ := json.Marshal(Order{Route: route, Cut: true}) // strings always encode
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.orders != nil {
		_ = c.send(message, nil) // a carrier that is gone has no connections
	}
}

func withDescriptor(c *net.TCPConn, use func(fd int) error) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	closed := raw.Control(func(fd uintptr) { err = use(int(fd)) })
	return errors.Join(closed, err)
}

// send sends a message, and abandons the carrier if that fails.
func (c *Client) send(message, rights []byte) error {
	_ = c.orders.SetWriteDeadline(time.Now().Add(orderTime)) // a closed socket fails the write, too
	_, _, err := c.orders.WriteMsgUnix(message, rights, nil)
	if err != nil {
		c.leave()
	}
	return err
}

func (c *Client) start() error {
	if len(c.command) == 0 {
		return errors.New("no command configured")
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), "carrier"), os.NewFile(uintptr(pair[1]), "agent")
	defer ours.Close()
	defer theirs.Close()
	cmd := exec.Command(c.command[0], c.command[1:]...)
	cmd.Args[0] = "paas" // shown in process lists
	cmd.Stdin, cmd.Dir, cmd.Env = theirs, "/", []string{}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C and signals to the agent's group do not reach it
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { _ = cmd.Wait() }() // it may outlive this process, so nothing waits for this goroutine
	conn, err := net.FileConn(ours)
	if err != nil {
		return err
	}
	c.orders = conn.(*net.UnixConn)
	return nil
}

// Close makes the carrier exit after its last connection.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leave()
}

func (c *Client) leave() {
	if c.orders != nil {
		_ = c.orders.Close() // the carrier can still read the pending orders
		c.orders = nil
	}
}
