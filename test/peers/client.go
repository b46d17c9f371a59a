package main

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"time"
)

// patience is how long a client waits for its connection, and for each response.
const patience = 30 * time.Second

// client is one HTTP/1.1 connection over TLS. It retries nothing, so that each lost request shows.
type client struct {
	*tls.Conn
	host string
	in   *bufio.Reader
}

func (p *proxy) connect(host string) (*client, error) {
	c, err := tls.DialWithDialer(&net.Dialer{Timeout: patience}, "tcp", p.address,
		&tls.Config{InsecureSkipVerify: true, ServerName: host, NextProtos: []string{"http/1.1"}})
	if err != nil {
		return nil, err
	}
	return &client{c, host, bufio.NewReaderSize(c, 2<<10)}, nil
}

// get sends a request with additional header lines, and reads the whole response.
func (c *client) get(path, headers string) (status int, err error) {
	_ = c.SetDeadline(time.Now().Add(patience))
	if _, err := io.WriteString(c, "GET "+path+" HTTP/1.1\r\nHost: "+c.host+"\r\n"+headers+"\r\n"); err != nil {
		return 0, err
	}
	resp, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return 0, err
	}
	_, err = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode, err
}

func closeAll(clients []*client) {
	for _, c := range clients {
		if c != nil {
			_ = c.Close()
		}
	}
}
