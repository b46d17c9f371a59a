package router

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"net/http"
	"strings"

	"paas/issuance"
)

// local returns what answers a request in the router itself; nil if an app does. Such requests are
// rare: questions that have to do with certificates, and what comes to the plain port.
func (s *client1) local() http.Handler {
	switch {
	case !s.secure && !s.stays():
		return redirectHandler{s.r}
	case bytes.HasPrefix(s.head.Target, []byte(issuance.ChallengePath)):
		return http.HandlerFunc(s.r.solve)
	}
	return nil
}

// stays reports whether a request on the plain port is answered there: its client has spoken TLS
// with a trusted proxy, or asks for a private name and never leaves this host. Browsers trust that
// as much as TLS, and know no certificate for such names.
func (s *client1) stays() bool {
	if s.peer.trusted && strings.EqualFold(string(s.head.Get("x-forwarded-proto")), "https") {
		return true
	}
	rt := s.r.table.Load().route(s.named.host)
	to, _ := s.conn.LocalAddr().(*net.TCPAddr)
	if rt == nil || to == nil || !to.IP.IsLoopback() {
		return false
	}
	if rt.App == "" { // the cluster's own name
		return s.named.host == "localhost"
	}
	return !s.peer.trusted && s.r.plainFor(s.named.host)
}

// solve answers a question that has to do with certificates, if req is one. Proxies in front may
// ask over HTTPS whatever the authority asked them.
func (r *Router) solve(w http.ResponseWriter, req *http.Request) {
	host, _, ok := requestHost(req)
	if rt := r.table.Load().route(host); ok && rt != nil {
		r.certs.ServeChallenge(w, req, host, rt.spec())
	}
}

// ask lets h answer the request whose head was read. The answer has no status if h did not. It
// reports false for the few requests that net/http does not understand.
func (s *client1) ask(h http.Handler) (*written, bool) {
	req, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(s.raw)))
	if err != nil {
		return nil, false
	}
	req.Body, req.RemoteAddr = http.NoBody, s.peer.text
	w := &written{header: http.Header{}}
	h.ServeHTTP(w, req)
	return w, true
}

// written is a small answer of a handler.
type written struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (w *written) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter.
func (w *written) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
}

func (w *written) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.body.Write(p)
}

func (w *written) fields() (all [][2]string) {
	w.header.Set("Content-Length", fmt.Sprint(w.body.Len()))
	w.header.Del("Connection") // the router says it
	for name, values := range w.header {
		for _, v := range values {
			all = append(all, [2]string{name, v})
		}
	}
	return all
}
