package agent

import (
	"context"
	"errors"
	"fmt"
	"net"

	"paas/agent/floating"
	"paas/cluster"
	"paas/internal/wait"
)

// newKeeper returns the keeper of the floating address, with the setting that a server last sent.
func (a *Agent) newKeeper() *floating.Keeper {
	addresses, err := a.memory.floating()
	if err != nil {
		a.log.Warn("saved floating address is lost; waiting for a server", "err", err)
	}
	var port uint16
	if at, ok := a.router.HTTPSAddr().(*net.TCPAddr); ok {
		port = at.AddrPort().Port()
	}
	return floating.New(floating.Config{Node: a.config.Node().ID, Roster: a.hosts.now, Dial: a.tunnelDialer.Adverts,
		Unready: a.cannotFloat, BeforeHandover: a.router.CloseKeptConnections, Hook: a.config.Router.FloatingHook, Port: port,
		Logger: a.log}, addresses)
}

// cannotFloat returns why the router would not serve visitors at a floating address, or nil.
func (a *Agent) cannotFloat() error {
	for _, address := range []net.Addr{a.router.HTTPAddr(), a.router.HTTPSAddr()} {
		if at, ok := address.(*net.TCPAddr); ok && !at.IP.IsUnspecified() {
			return fmt.Errorf("its router listens only on %s; omit the address from --http and --https", at.IP)
		}
	}
	switch {
	case a.fenced.Load():
		return errors.New("it was removed from the cluster")
	case !a.router.HasRoutes():
		return errors.New("its router has no routes yet")
	}
	return nil
}

// setFloating applies the setting, and saves it for a start without a server.
func (a *Agent) setFloating(addresses string) {
	if !a.keeper.SetAddresses(addresses) {
		return
	}
	if err := a.memory.saveFloating(addresses); err != nil {
		a.log.Error("floating address not saved; a restart without a server would use the previous one", "err", err)
	}
}

// serveAdverts lets another router follow this one's part in the floating address.
func (a *Agent) serveAdverts(ctx context.Context, conn net.Conn) {
	if a.keeper != nil {
		a.keeper.Serve(ctx, conn)
	}
}

func (a *Agent) routerEntry() cluster.RouterEntry {
	e := a.keeper.Status()
	e.Checked = a.router.IsChecked()
	return e
}

// routerStatus returns the status to report.
func (a *Agent) routerStatus() cluster.RouterStatus {
	s := a.router.Status()
	s.Entry = a.routerEntry()
	a.reportedEntry.Store(&s.Entry)
	return s
}

// noticeEntry has the status reported again if its Entry has changed.
func (a *Agent) noticeEntry() {
	if last := a.reportedEntry.Load(); last != nil && *last != a.routerEntry() {
		wait.Notify(a.entryChanged)
	}
}
