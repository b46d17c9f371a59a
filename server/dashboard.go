package server

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"sync"

	"paas/api"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/ui"
)

// newDashboard returns the dashboard's handler. The dashboard calls the API through web, like any other client.
func newDashboard(c Config, log *slog.Logger, id cluster.ClusterID, routes []rest.Route, web *mesh.Handover) (http.Handler, error) {
	client, err := api.NewClient(api.ClientConfig{URL: "http://localhost", Version: c.Version, Dial: func(context.Context) (net.Conn, error) {
		near, far := net.Pipe()
		go web.Give(far)
		return near, nil
	}})
	if err != nil {
		return nil, err
	}
	// Many servers never show a page.
	load := sync.OnceValues(func() (http.Handler, error) {
		return ui.New(ui.Config{API: client, Routes: routes, Cluster: id, Logger: c.Logger})
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		pages, err := load()
		if err != nil {
			log.Error("the dashboard is unavailable", "err", err)
			rest.WriteProblem(w, err, "")
			return
		}
		pages.ServeHTTP(w, r)
	}), nil
}

// routerConn is a connection that a router made for a browser. It hides TLS from net/http, which does not know our ALPN
// protocols.
type routerConn struct{ net.Conn }

type routerKey struct{}

func markRouters(ctx context.Context, conn net.Conn) context.Context {
	if _, ok := conn.(routerConn); ok {
		return context.WithValue(ctx, routerKey{}, true)
	}
	return ctx
}

// fromRouter sets the client's address and protocol from the headers of a request that a router forwarded.
func fromRouter(r *http.Request) *http.Request {
	if r.Context().Value(routerKey{}) == nil {
		return r
	}
	r.Header.Del(rest.HeaderSource) // only the dashboard in this process may set it
	r.RemoteAddr = net.JoinHostPort(r.Header.Get("X-Real-Ip"), "0")
	if r.Header.Get("X-Forwarded-Proto") == "https" {
		r.TLS = &tls.ConnectionState{ServerName: r.Host}
	}
	return r
}
