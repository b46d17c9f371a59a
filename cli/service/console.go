package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
)

// ConsoleFile is a Unix socket in a node's data directory, which only its owner can reach. "paas install" asks the
// running node there. A user who can read that directory has the cluster's keys anyway.
const ConsoleFile = "console.sock"

const consoleTime = 15 * time.Second

// ConsoleQuery is a request to the console. Different versions exchange it, so fields may only be added.
type ConsoleQuery struct {
	// Login asks for a one-time token of an admin.
	Login bool `json:"login,omitempty"`
	// Check asks the node to test its host.
	Check bool `json:"check,omitempty"`
}

func (q ConsoleQuery) timeout() time.Duration {
	if q.Check {
		return consoleTime + mesh.HostCheckTime
	}
	return consoleTime
}

// Node is a running node's description of itself.
type Node struct {
	Name    string `json:"name"`
	Role    string `json:"role"`
	Version string `json:"version"`
	// Checks has the results of ConsoleQuery.Check.
	Checks []mesh.HostCheck `json:"checks,omitempty"`
	// Only servers set the following fields.
	Cluster cluster.ClusterID `json:"cluster,omitempty"`
	Servers int               `json:"servers,omitempty"`
	// HTTP and HTTPS are the addresses on which the router listens.
	HTTP    string `json:"http,omitempty"`
	HTTPS   string `json:"https,omitempty"`
	Address string `json:"address,omitempty"` // IP:port of the API
	Domain  string `json:"domain,omitempty"`
	CA      string `json:"ca,omitempty"` // PEM
	// Essential is set if the cluster has other servers, and they have no quorum without this one.
	Essential bool   `json:"essential,omitempty"`
	Token     string `json:"token,omitempty"` // only the leader creates one
}

// ServeConsole responds to queries in dataDir until ctx ends.
func ServeConsole(ctx context.Context, dataDir string, respond func(context.Context, ConsoleQuery) Node) error {
	path := filepath.Join(dataDir, ConsoleFile)
	_ = os.Remove(path) // left by a process that was killed
	l, err := net.Listen("unix", path)
	if err != nil {
		return err
	}
	defer l.Close()
	if err := os.Chmod(path, 0o600); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var queries sync.WaitGroup
	defer queries.Wait()
	for {
		conn, err := l.Accept()
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		queries.Go(func() { serveQuery(ctx, conn, respond) })
	}
}

func serveQuery(ctx context.Context, conn net.Conn, respond func(context.Context, ConsoleQuery) Node) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	var q ConsoleQuery
	if conn.SetReadDeadline(time.Now().Add(consoleTime)) != nil || json.NewDecoder(conn).Decode(&q) != nil {
		return
	}
	limited, cancel := context.WithTimeout(ctx, q.timeout())
	defer cancel()
	_ = json.NewEncoder(conn).Encode(respond(limited, q)) // the client reports a lost response
}

// AskConsole sends a query to the node that runs in dataDir.
func AskConsole(ctx context.Context, dataDir string, q ConsoleQuery) (*Node, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", filepath.Join(dataDir, ConsoleFile))
	if err != nil {
		return nil, fmt.Errorf("query the running node: %w", err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	n := new(Node)
	err = errors.Join(conn.SetDeadline(time.Now().Add(q.timeout())), json.NewEncoder(conn).Encode(q), json.NewDecoder(conn).Decode(n))
	if err != nil {
		return nil, fmt.Errorf("query the running node: %w", err)
	}
	return n, nil
}
