package main

import (
	"fmt"
	"io"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"
)

const webSockets = 8000

// compareWebSockets prints how much resident memory each proxy gains per idle WebSocket. Garbage counts too.
func compareWebSockets(table io.Writer, proxies []*proxy, o options) error {
	_, _ = fmt.Fprintln(table, "proxy\tmemory before\tper idle WebSocket\t÷ HAProxy\tCPU time per echo")
	var base int
	for i, p := range proxies {
		before := p.memory()
		after, echo, err := holdWebSockets(p, o.seconds)
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		if i == 0 {
			base = after - before
		}
		_, _ = fmt.Fprintf(table, "%s\t%d MB\t%.1f KB\t%.2f\t%v\n", p.name, before>>20,
			float64(after-before)/webSockets/1024, float64(after-before)/float64(base), echo)
	}
	return nil
}

// holdWebSockets returns p's memory after each WebSocket has carried a message and all were idle for d, and its CPU time
// for the next echo.
func holdWebSockets(p *proxy, d time.Duration) (memoryBytes int, echo time.Duration, err error) {
	clients := make([]*client, webSockets)
	defer closeAll(clients)
	var g errgroup.Group
	g.SetLimit(8)
	for i := range clients {
		g.Go(func() (err error) {
			if clients[i], err = p.connect(appHost); err != nil {
				return err
			}
			return clients[i].upgrade()
		})
	}
	if err := g.Wait(); err != nil {
		return 0, 0, err
	}
	<-time.After(d)
	memoryBytes, before := p.memory(), p.cpu()
	for _, c := range clients {
		g.Go(c.echo)
	}
	err = g.Wait()
	return memoryBytes, (p.cpu() - before) / webSockets, err
}

func (c *client) upgrade() error {
	status, err := c.get("/ws", "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"+
		"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n")
	if status != http.StatusSwitchingProtocols {
		return fmt.Errorf("upgrade: status %d, %v", status, err)
	}
	return c.echo()
}

// A text message of one byte, from a client and from a server.
const message, reply = "\x81\x81\x00\x00\x00\x00x", "\x81\x01x"

func (c *client) echo() error {
	_ = c.SetDeadline(time.Now().Add(patience))
	_, _ = io.WriteString(c, message) // the read fails too
	got := make([]byte, len(reply))
	if _, err := io.ReadFull(c.in, got); string(got) != reply {
		return fmt.Errorf("echo: %q, %v", got, err)
	}
	return nil
}

// serveWebSocket is the replica's side of upgrade and echo.
func serveWebSocket(w http.ResponseWriter) {
	c, in, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer func() { _ = c.Close() }()
	_, _ = io.WriteString(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"+
		"Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n")
	for {
		if _, err := in.Discard(len(message)); err != nil {
			return
		}
		_, _ = io.WriteString(c, reply)
	}
}
