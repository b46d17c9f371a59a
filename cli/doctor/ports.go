//go:build linux

package doctor

import (
	"cmp"
	"errors"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/host"
)

// portFacts is a port that is taken.
type portFacts struct {
	Flag, Addr string
	Owner      string // "" if it may not be known
	Fixed      bool   // paas does not fall back to another port
}

// checkPorts checks that the ports recorded in dir, or else the defaults of "up", are free.
func checkPorts(dir string) []display.Finding {
	r, err := command.ReadRecord(dir)
	if err != nil {
		r = &command.UpRecord{Context: command.DevContext}
	}
	if r.Alive() {
		return []display.Finding{display.Fine("ports", "paas (process %d) is listening on its ports", r.PID)}
	}
	var out []display.Finding
	var ports []string
	for _, p := range [][3]string{{"http", r.HTTP, "127.0.0.1:8080"}, {"https", r.HTTPS, "127.0.0.1:8443"},
		{"listen", r.Listen, "127.0.0.1:7443"}} {
		addr := cmp.Or(p[1], p[2])
		_, port, _ := net.SplitHostPort(addr)
		n, _ := strconv.Atoi(port) // port 0 has no owner
		if err := host.CheckFree(p[0], addr); errors.Is(err, syscall.EADDRINUSE) {
			out = append(out, portFinding(portFacts{p[0], addr, host.PortOwner("/", n), r.Context == ""}))
		} else if err != nil && !errors.Is(err, os.ErrPermission) { // the server may run as another user
			out = append(out, display.Broken("ports", err))
		}
		ports = append(ports, port)
	}
	if out == nil {
		out = append(out, display.Fine("ports", "the required ports are free: %s", strings.Join(ports, ", ")))
	}
	return out
}

// portFinding returns the finding for a port in use, with its owner and a hint.
func portFinding(f portFacts) display.Finding {
	do := "paas up uses the next free port, or choose one: paas up --" + f.Flag + " ADDRESS"
	if f.Fixed {
		do = "choose another one: paas server --" + f.Flag + " ADDRESS"
	}
	if f.Owner == "" {
		return display.Warning("ports", do+"\nfind the process: sudo paas doctor", "%s is in use", f.Addr)
	}
	return display.Warning("ports", do+"\nor stop "+f.Owner, "%s is in use by %s", f.Addr, f.Owner)
}
