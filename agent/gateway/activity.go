package gateway

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
)

const (
	// wakeTime replaces waitTime for an app that scales to zero, which may have to start first.
	wakeTime = cluster.DefaultBootLimit
	// scanInterval is the time between two reads of the host's connections. It is well below the shortest idle time.
	scanInterval = 10 * time.Second
	// connectionsFile lists the TCP connections of the host.
	connectionsFile = "/proc/net/tcp"
)

// activity tracks the use of linked apps that scale to zero. The carrier does not report the end of a connection, so
// the kernel is asked. The zero value is ready, and it is safe for concurrent use.
type activity struct {
	mu      sync.Mutex
	called  map[cluster.AppName]bool   // since the last report
	open    map[string]cluster.AppName // by socketKey
	scanned time.Time
}

// call records a connection that waits for app, or has just reached it.
func (a *activity) call(app cluster.AppName, conn net.Conn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.markLocked(app)
	a.open[socketKey(conn.LocalAddr())+" "+socketKey(conn.RemoteAddr())] = app
}

// use records a datagram for the target of a link.
func (a *activity) use(link mesh.Link) {
	if link.Sleeps {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.markLocked(link.To)
	}
}

func (a *activity) markLocked(app cluster.AppName) {
	if a.called == nil {
		a.called, a.open = map[cluster.AppName]bool{}, map[string]cluster.AppName{}
	}
	a.called[app] = true
}

// Called returns the apps that scale to zero and had a connection since the last call. An app with a long-lived
// connection is returned once in each scanInterval.
func (g *Gateway) Called() []cluster.AppName { return g.activity.report(time.Now()) }

func (a *activity) report(now time.Time) []cluster.AppName {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.open) > 0 && now.Sub(a.scanned) >= scanInterval {
		a.open, a.scanned = established(a.open), now
		for _, app := range a.open {
			a.called[app] = true
		}
	}
	defer clear(a.called)
	return slices.Sorted(maps.Keys(a.called))
}

// socketKey formats an IPv4 address as connectionsFile does.
func socketKey(address net.Addr) string {
	at, _ := netip.ParseAddrPort(address.String()) // the gateway accepts only TCP over IPv4
	ip := at.Addr().Unmap().As4()
	return fmt.Sprintf("%08X:%04X", binary.NativeEndian.Uint32(ip[:]), at.Port())
}

// established returns those of the connections that are still open.
func established(connections map[string]cluster.AppName) map[string]cluster.AppName {
	const stateEstablished = "01"
	open := map[string]cluster.AppName{}
	file, err := os.Open(connectionsFile)
	if err != nil {
		return open // new connections still count
	}
	defer file.Close()
	for lines := bufio.NewScanner(file); lines.Scan(); {
		if f := strings.Fields(lines.Text()); len(f) > 3 && f[3] == stateEstablished {
			if app, ok := connections[f[1]+" "+f[2]]; ok {
				open[f[1]+" "+f[2]] = app
			}
		}
	}
	return open
}
