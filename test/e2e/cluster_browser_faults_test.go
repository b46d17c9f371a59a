//go:build e2e && faults

package e2e

import (
	"net"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/miekg/dns"

	"paas/internal/testutil/fixture"
)

// TestFaultClusterBrowser opens the dashboard under the cluster's own name, which resolves to the routers of all
// servers, and loses the host that the browser is connected to. The page shows its age, and continues through another
// host.
func TestFaultClusterBrowser(t *testing.T) {
	f := newFleet(t, plan{servers: 3, domain: "paas.test"})
	var all []string
	for _, m := range f.members {
		all = append(all, m.addr)
	}
	b := f.browser("paas.test.", all)
	link := strings.TrimSpace(f.must(f.home, "open", "--dashboard", "--print"))
	b.do(60*time.Second, chromedp.Navigate("https://paas.test/enter?"+link[strings.Index(link, "token="):]),
		chromedp.WaitReady(chromedp.CSS("#live .st.ok")))
	b.press("Cluster")
	b.shows("All 3 nodes are up", 20*time.Second)

	// Neither a power loss nor a partition closes the connection, and Chromium takes 20 seconds to abandon it.
	lost, began := f.loseRouter("kill")
	b.shows(lost.name+" is down", 60*time.Second)
	within(t, "a page goes on after a host lost power", time.Since(began), 30*time.Second)
	lost.powerOn()
	b.shows("All 3 nodes are up", 60*time.Second)

	lost, began = f.loseRouter("cut")
	b.shows("seconds ago. Reconnecting", 20*time.Second)
	t.Logf("the page says how old it is after %v", time.Since(began).Round(100*time.Millisecond))
	b.shows(lost.name+" is down", 90*time.Second)
	within(t, "a page goes on after a host fell silent", time.Since(began), 30*time.Second)
	b.do(10*time.Second, chromedp.WaitNotVisible(chromedp.CSS("#stale")))
	b.press("Overview")
	b.shows("Your cluster is running", 20*time.Second)
	f.bed.must(t, "heal")
}

// loseRouter takes down the host whose router the browser is connected to.
func (f *fleet) loseRouter(how string) (*member, time.Time) {
	f.t.Helper()
	used := f.connected()
	i := slices.IndexFunc(f.members, func(m *member) bool { return slices.Equal(used, []string{m.addr}) })
	if i < 0 {
		f.t.Fatalf("the browser is connected to %v, want one router", used)
	}
	began := time.Now()
	f.bed.must(f.t, how, f.members[i].index)
	return f.members[i], began
}

// connected returns the routers to which host 0, where the browser runs, has TLS connections.
func (f *fleet) connected() []string {
	f.t.Helper()
	var all []string
	out, errs, code := f.run(f.home, "", "ss", "-Htn", "state", "established", "dport = :443")
	if code != 0 {
		f.t.Fatal(errs)
	}
	for line := range strings.SplitSeq(out, "\n") {
		if fields := strings.Fields(line); len(fields) > 3 {
			all = append(all, strings.TrimSuffix(fields[3], ":443"))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// browser opens a Chromium tab on host 0, where name resolves to the given addresses.
func (f *fleet) browser(name string, to []string) *tab {
	f.t.Helper()
	f.resolver(name, to)
	conf := filepath.Join(f.t.TempDir(), "resolv.conf")
	fixture.WriteFile(f.t, conf, "nameserver "+outside+"\n")
	return newTab(f.t, chromedp.Flag("ignore-certificate-errors", true), chromedp.Flag("host-resolver-rules", false),
		chromedp.ModifyCmdFunc(func(cmd *exec.Cmd) {
			cmd.Args = slices.Concat(f.on,
				[]string{"unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, conf, cmd.Path},
				cmd.Args[1:])
			cmd.Path, cmd.Err = exec.LookPath(cmd.Args[0])
		}))
}

// outside is the address of host 0.
const outside = "10.77.0.254"

// resolver serves the DNS records of name on host 0. Other names do not exist.
func (f *fleet) resolver(name string, to []string) {
	f.t.Helper()
	listening := make(chan net.PacketConn)
	go func() {
		defer close(listening)
		runtime.LockOSThread() // and never unlocked: the thread ends with its goroutine
		if err := setNetwork(f.bed.network("0")); err != nil {
			return
		}
		if c, err := net.ListenPacket("udp", outside+":53"); err == nil {
			listening <- c
		}
	}()
	conn, ok := <-listening
	if !ok {
		f.t.Fatal("host 0 offers no port for DNS")
	}
	srv := &dns.Server{PacketConn: conn, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		a := new(dns.Msg).SetReply(q)
		switch {
		case q.Question[0].Name != name:
			a.Rcode = dns.RcodeNameError
		case q.Question[0].Qtype == dns.TypeA:
			for _, ip := range to {
				a.Answer = append(a.Answer,
					&dns.A{Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeA, Class: dns.ClassINET, Ttl: 60}, A: net.ParseIP(ip)})
			}
		}
		_ = w.WriteMsg(a) // the client retries
	})}
	done := make(chan error, 1)
	go func() { done <- srv.ActivateAndServe() }()
	f.t.Cleanup(func() { _ = srv.Shutdown(); <-done })
}
