package main

import (
	"context"
	"io/fs"
	"os"
	"strings"
	"sync"
	"time"

	"paas/cluster"
	"paas/identity"
	"paas/router"
	"paas/router/headroom"
)

// hostBytes is the memory of the host for which the router is configured.
const hostBytes = 8 << 30

// route serves as this repository's router, with its limits, counters and request log.
func route(listen, to string) error {
	ca, err := identity.NewAuthority("peers", time.Now())
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "router")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	r, err := router.New(router.Config{HTTP: "127.0.0.1:0", HTTPS: listen, Node: "peers", Zone: "a", Dir: dir,
		Limits: router.LimitsFor(hostBytes, 1<<20), Certificates: &files{ca: ca, all: map[string][]byte{}}})
	if err != nil {
		return err
	}
	rt := cluster.Route{Host: "localhost", App: "app", Internal: true, Edition: 1, Static: true}
	for _, address := range strings.Split(to, ",") {
		rt.Upstreams = append(rt.Upstreams,
			cluster.Upstream{Allocation: cluster.AllocationID(address), Node: "peers", Zone: "a", Address: address, Edition: 1})
	}
	app, other := rt, rt
	app.Host, other.Host, other.App = appHost, otherHost, "other"
	r.SetTable(&cluster.RouteTable{Index: 1, Routes: []cluster.Route{app, rt, other}})
	go func() {
		for range time.Tick(250 * time.Millisecond) { // as the agent does
			r.Requests()
		}
	}()
	go headroom.Run(context.Background(), hostBytes, func() uint64 { return r.Metrics().Requests })
	return r.Run(context.Background())
}

// files keeps the router's certificates in memory.
type files struct {
	ca  *identity.Authority
	mu  sync.Mutex
	all map[string][]byte
}

func (f *files) LoadFile(_ context.Context, key string) ([]byte, time.Time, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if b, ok := f.all[key]; ok {
		return b, time.Time{}, nil
	}
	return nil, time.Time{}, fs.ErrNotExist
}

func (f *files) StoreFile(_ context.Context, key string, value []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all[key] = value
	return nil
}

func (f *files) DeleteFile(_ context.Context, key string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.all, key)
	return nil
}

func (f *files) ListFiles(_ context.Context, prefix string) (keys []string, _ error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for key := range f.all {
		if strings.HasPrefix(key, prefix) {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

func (f *files) Lock(context.Context, string, string, time.Duration) error { return nil }

func (f *files) SignEdge(_ context.Context, csr []byte) ([]byte, error) {
	return f.ca.SignHosts(csr, func(string) bool { return true }, time.Now())
}
