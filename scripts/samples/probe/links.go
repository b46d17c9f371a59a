package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

var connections sync.Map // by address

// held sends a request to another probe, over the only connection that it ever opens to that address.
func held(w http.ResponseWriter, r *http.Request) {
	to := r.FormValue("to")
	kept, ok := connections.Load(to)
	if !ok {
		var err error
		if kept, err = net.Dial("tcp", to); err != nil {
			fmt.Fprint(w, err)
			return
		}
		connections.Store(to, kept)
	}
	c := kept.(net.Conn)
	_ = c.SetDeadline(time.Now().Add(15 * time.Second))
	fmt.Fprint(c, "GET /env?key=PAAS_APP HTTP/1.1\r\nHost: probe\r\n\r\n")
	answer, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		fmt.Fprint(w, err)
		return
	}
	fmt.Fprint(w, "answered by ")
	_, _ = io.Copy(w, answer.Body)
}

// resolve asks the container's name server for an address, bypassing /etc/hosts.
func resolve(w http.ResponseWriter, r *http.Request) {
	question := []byte{0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0}
	for _, label := range strings.Split(r.FormValue("name"), ".") {
		question = append(append(question, byte(len(label))), label...)
	}
	question = append(question, 0, 0, 1, 0, 1)
	if r.FormValue("network") == "tcp" {
		question = append([]byte{0, byte(len(question))}, question...)
	}
	c, err := net.Dial(r.FormValue("network"), "127.0.0.11:53")
	if err != nil {
		fmt.Fprint(w, err)
		return
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(5 * time.Second))
	_, _ = c.Write(question)
	answer := make([]byte, 512)
	n, err := io.ReadAtLeast(c, answer, len(question)+16)
	if err != nil {
		fmt.Fprint(w, err)
		return
	}
	fmt.Fprint(w, net.IP(answer[n-4:n]))
}
