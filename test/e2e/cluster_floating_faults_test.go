//go:build e2e && faults

package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"paas/cluster"
)

const (
	floatingIP, floatingIPv6 = "10.77.0.100", "fd77::100"
	keepalivedIP             = "10.77.0.101"
	shopURL                  = "https://shop.localhost/"
)

// at returns a client that knows only one address, and makes a new connection for each request.
func (f *fleet) at(ip string) *host {
	if strings.Contains(ip, ":") {
		ip = "[" + ip + "]"
	}
	h := f.through(&member{addr: ip})
	h.client = h.dialing(func(t *http.Transport) { t.DisableKeepAlives = true })
	return h
}

// holders returns the hosts whose kernels have an address.
func (f *fleet) holders(ip string) (all []*member) {
	for _, m := range f.members {
		if _, err := os.Stat(f.bed.network(m.index)); err == nil && strings.Contains(m.shell("ip -o address"), " "+ip+"/") {
			all = append(all, m)
		}
	}
	return all
}

// holder waits until exactly one host has the floating address, and serves visitors there.
func (f *fleet) holder(within time.Duration) (m *member) {
	f.t.Helper()
	visitor := f.at(floatingIP).client
	visitor.Timeout = time.Second
	f.await("one router holds the floating address", within, func() string {
		all := f.holders(floatingIP)
		if len(all) != 1 {
			return fmt.Sprint(len(all), " holders")
		}
		m = all[0]
		return ask(visitor, shopURL, "version=")
	})
	return m
}

// moveTo restarts the holder until m has the address. A router that has just started is the last choice.
func (f *fleet) moveTo(m *member) {
	f.await(m.name+" gets the floating address", 3*time.Minute, func() string {
		holder := f.holder(30 * time.Second)
		if holder == m {
			return ""
		}
		holder.end(syscall.SIGTERM)
		holder.start()
		f.exports(time.Minute)
		f.allUp(time.Minute)
		return holder.name + " had it"
	})
}

// recovery starts a request every 50 ms from now on, and returns a function that waits for the first success.
func (f *fleet) recovery(ip string, since time.Time) (took func() time.Duration) {
	ctx, cancel := context.WithTimeout(f.t.Context(), 30*time.Second)
	visitor, first := f.at(ip).client, make(chan time.Duration, 1)
	visitor.Timeout = 3 * time.Second
	var requests sync.WaitGroup
	requests.Go(func() {
		for ticks := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-ticks {
			requests.Go(func() {
				if ask(visitor, shopURL, "version=") == "" {
					select {
					case first <- time.Since(since):
					default:
					}
					cancel()
				}
			})
		}
	})
	return func() time.Duration {
		f.t.Helper()
		requests.Wait()
		if len(first) == 0 {
			f.t.Fatalf("%s is not served after 30 s", ip)
		}
		return (<-first).Round(10 * time.Millisecond)
	}
}

// startKeepalived makes master the holder of keepalivedIP. All timers have their defaults.
func (f *fleet) startKeepalived(master *member) (stop func()) {
	var pids []int
	for i, m := range f.members {
		priority := 100 + i
		if m == master {
			priority = 200
		}
		f.write(f.home, m.name+".conf", fmt.Sprintf("vrrp_instance paas {\ninterface eth0\nvirtual_router_id 77\npriority %d\n"+
			"virtual_ipaddress {\n%s/32\n}\n}\n", priority, keepalivedIP))
		var pid int
		out := f.bed.must(f.t, "exec", "-d", m.index, "sh", "-c", `exec keepalived -nP -f "$0" >/dev/null 2>&1`, filepath.Join(f.home, m.name+".conf"))
		if _, err := fmt.Sscan(out, &pid); err != nil {
			f.t.Fatalf("starting keepalived printed %q", out)
		}
		pids = append(pids, pid)
	}
	born := make([]string, len(pids))
	for i, pid := range pids {
		born[i] = bornAt(pid)
	}
	f.awaitTrue("keepalived has a master", 30*time.Second, func() bool { return slices.Equal(f.holders(keepalivedIP), []*member{master}) })
	return func() {
		for i, pid := range pids {
			if bornAt(pid) == born[i] {
				_ = syscall.Kill(pid, syscall.SIGTERM)
			}
			f.awaitTrue("keepalived ends", 30*time.Second, func() bool { return bornAt(pid) != born[i] })
		}
	}
}

func newFloatingFleet(t *testing.T, kind string) *fleet {
	f := newFleet(t, plan{kind: kind, servers: 3})
	f.deployProbe("shop", 3)
	f.must(f.home, "settings", "set", "floating-address="+floatingIP)
	f.holder(30 * time.Second)
	return f
}

// replacedAfter returns how long after a loss the last replica of shop was placed, and became healthy.
func (f *fleet) replacedAfter(loss time.Time, via *member) (placed, healthy time.Duration) {
	var created, last time.Time
	f.await("3 replicas are healthy", time.Minute, func() string {
		var ps struct {
			Allocations []struct {
				cluster.Allocation
				NodeDown bool `json:"node_down"`
			}
		}
		if err := f.api(via).call(f.t.Context(), http.MethodGet, "/v1/apps/shop/processes", nil, &ps); err != nil {
			return err.Error()
		}
		healthy := 0
		for _, a := range ps.Allocations {
			if !a.NodeDown && a.Desired == cluster.DesiredRun && a.Observed.State == cluster.AllocationHealthy {
				healthy, created, last = healthy+1, cluster.Later(created, a.CreatedAt), cluster.Later(last, a.HealthyAt)
			}
		}
		if healthy < 3 || last.Before(loss) {
			return fmt.Sprint(healthy, " are")
		}
		return ""
	})
	return created.Sub(loss).Round(10 * time.Millisecond), last.Sub(loss).Round(10 * time.Millisecond)
}

// loseEachHolder powers each server off and cuts it off while it holds the address, next to keepalived.
func (f *fleet) loseEachHolder(limit time.Duration, repair func()) {
	for _, how := range []string{"kill", "cut"} {
		for _, m := range f.members {
			f.moveTo(m)
			f.healthy("shop", 3, 2*time.Minute)
			dead := shortIDs(m, "shop")
			stop, role := f.startKeepalived(m), map[bool]string{true: "leader", false: "follower"}[f.leader() == m]
			traffic := f.at(floatingIP).load(shopURL, "version=", 40)
			f.await("visitors come", time.Minute, func() string { return traffic.atLeast(0, 40) })
			began := time.Now()
			f.bed.must(f.t, how, m.index)
			ours, theirs := f.recovery(floatingIP, began), f.recovery(keepalivedIP, began)
			took := ours()
			f.t.Logf("RESULT %s %s (%s): paas %s, keepalived %s", how, m.name, role, took, theirs())
			within(f.t, "new connections", took, limit)
			if len(dead) > 0 {
				placed, healthy := f.replacedAfter(began, f.holder(10*time.Second))
				f.t.Logf("RESULT %s %s (%s): its %d replicas are placed after %s, and healthy after %s", how, m.name, role, len(dead), placed, healthy)
			}
			if f.holder(10*time.Second) == m {
				f.t.Errorf("%s still holds the address", m.name)
			}
			returned := time.Now()
			stop()
			if how == "kill" {
				m.pid = 0
				m.powerOn()
			}
			f.bed.must(f.t, "heal")
			repair()
			traffic.stopButFor(f.t, func(x failure) bool { // the next holder resets the connections that were open
				return x.began.Before(began.Add(limit)) ||
					x.began.Before(returned) && strings.Contains(x.text, ", kept ") && strings.HasSuffix(x.text, "reset by peer")
			})
			f.exports(time.Minute)
			f.allUp(time.Minute)
		}
	}
}

func TestFaultClusterFloatingAddressOutlastsEachServer(t *testing.T) {
	f := newFloatingFleet(t, "floating")
	f.loseEachHolder(3*time.Second, func() {})
}

// slowDown gives the servers a round trip of 40 ms, and loses 1 % of their packets, until the network is healed.
func (f *fleet) slowDown() {
	for _, m := range f.members {
		f.bed.must(f.t, "delay", m.index, "10", "0.5") // each way, at each end
	}
}

func TestFaultClusterFloatingAddressWithLoss(t *testing.T) {
	f := newFloatingFleet(t, "lossy")
	failovers := func() (n int) {
		for _, m := range f.members {
			n += strings.Count(m.said(), "floating address taken")
		}
		return n + f.leaderChanges() + strings.Count(f.must(f.home, "events", "-n", "1000"), " is down")
	}
	f.slowDown()
	before, traffic := failovers(), f.at(floatingIP).load(shopURL, "version=", 8)
	began, lasts := time.Now(), drillTime(15*time.Minute)
	f.awaitTrue("time passes", lasts+time.Minute, func() bool { return time.Since(began) >= lasts })
	t.Logf("RESULT %d requests and %d false failovers in %s", traffic.stop(t), failovers()-before, lasts)
	if failovers() != before {
		t.Error("the address, the leader or a node has failed over")
	}
	f.loseEachHolder(6*time.Second, f.slowDown)
}

func TestFaultClusterFloatingAddressHasOneHolder(t *testing.T) {
	f := newFloatingFleet(t, "holder")
	f.checkFloatingSetting()
	f.checkCommandsThatMoveTheAddress()
	f.checkFloatingIPv6()
	f.checkFloatingGit()
	for _, fault := range []string{"pause", "kill", "partition", "drain"} {
		m := f.holder(10 * time.Second)
		others := slices.DeleteFunc(slices.Clone(f.members), func(o *member) bool { return o == m })
		began, repair := time.Now(), func() { f.bed.must(t, "heal") }
		switch fault {
		case "pause":
			m.signal(syscall.SIGSTOP)
			repair = func() { m.signal(syscall.SIGCONT) }
		case "kill":
			m.end(syscall.SIGKILL)
			repair = func() { m.start() }
		case "partition": // visitors still reach both sides
			f.bed.must(t, "cut", m.index, others[0].index)
			f.bed.must(t, "cut", m.index, others[1].index)
		case "drain":
			f.must(f.home, "nodes", "drain", m.name)
			repair = func() { f.must(f.home, "nodes", "uncordon", m.name) }
		}
		took := f.recovery(floatingIP, began)()
		f.awaitTrue("another router is the only holder", 10*time.Second, func() bool { return f.holder(10*time.Second) != m })
		t.Logf("RESULT %s: served after %s, one holder after %s", fault, took, time.Since(began).Round(10*time.Millisecond))
		next := f.holder(time.Second)
		repair()
		f.exports(time.Minute)
		f.allUp(time.Minute)
		if f.holder(10*time.Second) != next {
			t.Errorf("%s: the address has moved again", fault)
		}
	}
	f.checkFlappingBackup()
	f.checkFloatingWithoutQuorum()
}

func (f *fleet) checkFloatingSetting() {
	contains(f.t, "the status", f.told("cluster", "status"), "holds the floating address "+floatingIP)
	f.await("what-if knows the address", 10*time.Second, func() string {
		if said := f.told("cluster", "what-if", "--lose", "zone=a"); !strings.Contains(said, "a remaining router holds the floating address") {
			return said
		}
		return ""
	})
	holder := f.holder(time.Second)
	for address, want := range map[string]string{f.members[1].addr: "already configured", f.spare.addr: "another host responds for the address: 02:77",
		"192.0.2.1": "not on a local network", "172.17.0.1": "already configured", "10.77.0.255": "broadcast"} {
		if _, said, code := f.paas(f.home, "settings", "set", "floating-address="+address); code == 0 || !strings.Contains(said, want) {
			f.t.Errorf("%s: exit %d, %s", address, code, said)
		}
	}
	if f.holder(time.Second) != holder {
		f.t.Error("a refused setting has moved the address")
	}
}

// loginAtFloating returns a console that has logged in at the floating address, as the manual does it.
func (f *fleet) loginAtFloating() *host {
	f.via(f.members[0]).must(f.home, "login", "https://"+floatingIP+":7443", "--name", "floating")
	f.must(f.home, "context", "use", f.members[0].name)
	return f.via(&member{name: "floating"})
}

// checkCommandsThatMoveTheAddress runs them through that address.
func (f *fleet) checkCommandsThatMoveTheAddress() {
	console, m := f.loginAtFloating(), f.holder(10*time.Second)
	contains(f.t, "an invitation", console.told("users", "invite", "ada", "--role", "viewer"), floatingIP)
	console.must(f.home, "nodes", "drain", m.name, "--watch")
	f.awaitTrue("the address has moved", 10*time.Second, func() bool { return f.holder(10*time.Second) != m })
	console.must(f.home, "nodes", "uncordon", m.name)
	console.must(f.home, "settings", "unset", "floating-address")
	f.awaitTrue("the address is removed", 10*time.Second, func() bool { return len(f.holders(floatingIP)) == 0 })
	console.must(f.home, "settings", "set", "floating-address="+floatingIP)
	f.holder(10 * time.Second)
}

func (f *fleet) checkFloatingIPv6() {
	f.bed.must(f.t, "exec", "0", "ip", "address", "add", "fd77::254/64", "dev", "br0", "nodad")
	for _, m := range f.members {
		m.shell("ip address add fd77::" + m.index + "/64 dev eth0 nodad")
	}
	f.must(f.home, "settings", "set", "floating-address="+floatingIP+","+floatingIPv6)
	f.recovery(floatingIPv6, time.Now())()
	m := f.holder(30 * time.Second)
	began := time.Now()
	m.shell("ip link set eth0 down")
	took := f.recovery(floatingIPv6, began)()
	f.t.Logf("RESULT IPv6: served after %s", took)
	within(f.t, "new connections over IPv6", took, 3*time.Second)
	m.shell("ip link set eth0 up && ip route add default via 10.77.0.254")
	f.must(f.home, "settings", "set", "floating-address="+floatingIP)
	f.exports(time.Minute)
	f.allUp(time.Minute)
	f.awaitTrue("the IPv6 address is removed", 10*time.Second, func() bool { return len(f.holders(floatingIPv6)) == 0 })
}

// checkFloatingGit pushes to the floating address: once with a build that prints nothing for long, and once while the holder
// is cut off.
func (f *fleet) checkFloatingGit() {
	console, dir := f.loginAtFloating(), f.t.TempDir()
	f.bed.must(f.t, "load", waitingBase)
	f.mustGit(dir, "init", "-q", "-b", "main")
	console.must(dir, "apps", "create", "blog")
	contains(f.t, "the remote", f.mustGit(dir, "remote", "-v"), floatingIP)
	f.waitingApp(dir, "one", 25)
	f.commit(dir, "one")
	console.mustGit(dir, "push", "paas", "main")

	f.waitingApp(dir, "two", 40)
	f.commit(dir, "two")
	var cutAt, endedAt time.Time
	f.duringBuild("blog", func() {
		out, code := console.git(dir, "push", "paas", "main")
		endedAt = time.Now()
		f.t.Logf("the push ended with %d:\n%s", code, tail(out, 4))
	}, func(*member) {
		f.bed.must(f.t, "cut", f.holder(time.Second).index)
		cutAt = time.Now()
	})
	f.t.Logf("RESULT git push ended %s after its server went silent", endedAt.Sub(cutAt).Round(10*time.Millisecond))
	within(f.t, "git push ends", endedAt.Sub(cutAt), 15*time.Second)
	console.mustGit(dir, "ls-remote", "paas")
	f.bed.must(f.t, "heal")
	f.exports(time.Minute)
	f.allUp(time.Minute)
}

// TestFaultClusterFloatingHook uses an address that only a route on the switch leads to, as in a cloud.
func TestFaultClusterFloatingHook(t *testing.T) {
	const cloudIP = "198.51.100.7"
	dir := t.TempDir()
	hook, requests := filepath.Join(dir, "hook"), filepath.Join(dir, "requests")
	if err := os.WriteFile(hook, []byte("#!/bin/sh\necho \"$1 via $HOST_IP\" >>"+requests+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	f := newFleet(t, plan{kind: "hook", servers: 3, flags: []string{"--floating-hook", hook}})
	f.deployProbe("shop", 3)
	f.must(f.home, "settings", "set", "floating-address="+cloudIP)
	visitor := f.at(cloudIP).client
	visitor.Timeout = time.Second
	served := func() (holder *member) {
		f.await("one router serves the address", 20*time.Second, func() string {
			text, _ := os.ReadFile(requests)
			words, all := strings.Fields(string(text)), f.holders(cloudIP)
			if len(words) == 0 || len(all) != 1 {
				return fmt.Sprint(len(all), " holders")
			}
			holder = all[0]
			f.bed.must(t, append([]string{"exec", "0", "ip", "route", "replace"}, words[len(words)-3:]...)...)
			return ask(visitor, shopURL, "version=")
		})
		return holder
	}
	first := served()
	first.powerOff()
	if served() == first {
		t.Error("the address has not moved")
	}
}

func (f *fleet) checkFlappingBackup() {
	holder := f.holder(10 * time.Second)
	backup := f.members[(slices.Index(f.members, holder)+1)%len(f.members)]
	traffic := f.at(floatingIP).load(shopURL, "version=", 20)
	for range 4 {
		for _, step := range [][]string{{"cut", backup.index}, {"heal"}} {
			f.bed.must(f.t, step...)
			mark := traffic.mark()
			f.await("visitors continue", time.Minute, func() string {
				if all := f.holders(floatingIP); len(all) != 1 || all[0] != holder {
					f.t.Fatalf("%d holders while %s flaps", len(all), backup.name)
				}
				return traffic.atLeast(mark, 70)
			})
		}
	}
	f.t.Logf("RESULT %d requests while a backup flapped", traffic.stop(f.t))
	f.exports(time.Minute)
	f.allUp(time.Minute)
}

// checkFloatingWithoutQuorum leaves one server, and restarts it, so that it has only what it has saved.
func (f *fleet) checkFloatingWithoutQuorum() {
	holder := f.holder(10 * time.Second)
	var last *member
	for _, r := range f.healthy("shop", 3, 2*time.Minute) {
		if m := f.member(r.Node); m != holder {
			last = m
		}
	}
	began := time.Now()
	f.bed.must(f.t, slices.DeleteFunc([]string{"kill", "1", "2", "3"}, func(i string) bool { return i == last.index })...)
	f.t.Logf("RESULT without a quorum: served after %s", f.recovery(floatingIP, began)())
	last.end(syscall.SIGKILL)
	f.awaitTrue("the lease ends", 10*time.Second, func() bool { return len(f.holders(floatingIP)) == 0 })
	last.start()
	f.holder(30 * time.Second)
}
