//go:build e2e && faults

package e2e

import (
	"context"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"paas/docs"
)

// rejectingFirewall has the shape of the rules in Oracle Cloud's Ubuntu images.
const rejectingFirewall = `
iptables -A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
iptables -A INPUT -i lo -j ACCEPT
iptables -A INPUT -p tcp --dport 22 -j ACCEPT
iptables -A INPUT -j REJECT --reject-with icmp-host-prohibited
iptables -A FORWARD -j REJECT --reject-with icmp-host-prohibited`

// rental has two hosts without paas, and a user's machine on which all commands run.
type rental struct {
	*fleet
	server, other, laptop *member
	keys, domain          string
}

// newRental makes domain and its subdomains resolve to address. The engines allow few open files, like Docker 29.
func newRental(t *testing.T, kind, domain, address string) *rental {
	f := placeFleet(t, plan{kind: kind, servers: 2, dockerd: "--default-ulimit nofile=1024:4096"})
	r := &rental{fleet: f, server: f.members[0], other: f.members[1], laptop: f.spare, keys: t.TempDir(), domain: domain}
	f.on = f.bed.command("exec", r.laptop.index)
	f.bed.must(t, "load", "busybox:latest")
	for _, m := range []*member{r.server, r.laptop} {
		m.shell(`echo "$2 $1 shop.$1 app.$1 paas-dns-check.$1" >>/etc/hosts`, domain, address)
	}
	r.laptop.shell(`for key in host client; do ssh-keygen -q -t ed25519 -N '' -f "$1/$key"; done`, r.keys)
	f.write(r.keys, "config", fmt.Sprintf("IdentityFile %[1]s/client\nUserKnownHostsFile %[1]s/known\nStrictHostKeyChecking accept-new\n", r.keys))
	systemctl, err := filepath.Abs("testdata/systemctl")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range f.members {
		m.shell(managedHostSetup, r.keys, systemctl)
	}
	r.server.shell(rejectingFirewall)
	return r
}

func (r *rental) overSSH(line string) []string {
	return append(strings.Fields(line), "--ssh-config", r.keys+"/config")
}

// refused requires that a command fails with a text, and returns its output.
func (r *rental) refused(want string, args ...string) string {
	r.t.Helper()
	out, errs, code := r.paas(r.home, args...)
	r.t.Logf("paas %s: exit %d\n%s%s", args[0], code, errs, out)
	if code == 0 || !strings.Contains(out+errs, want) {
		r.t.Fatalf("want a failure with %q", want)
	}
	return out + errs
}

// succeeds requires that a command succeeds with some texts, and returns its output.
func (r *rental) succeeds(args []string, wants ...string) string {
	r.t.Helper()
	out := r.told(args...)
	r.t.Logf("paas %s:\n%s", args[0], out)
	contains(r.t, "the output", out, wants...)
	return out
}

// follow runs the commands of a hint that match a pattern.
func (m *member) follow(output, pattern string) {
	m.f.t.Helper()
	commands := regexp.MustCompile(`(?m)^\s+sudo `+pattern+`.*$`).FindAllString(output, -1)
	if commands == nil {
		m.f.t.Fatalf("no command matches %q in:\n%s", pattern, output)
	}
	m.shell(`sudo() { "$@"; }` + "\n" + strings.Join(commands, "\n"))
}

// fetch requests a URL from the user's machine, and returns the body.
func (r *rental) fetch(url string) string {
	r.t.Helper()
	out, errs, code := r.run(r.home, "", "curl", "-fksS", "--noproxy", "*", url)
	if code != 0 {
		r.t.Fatalf("%s: %s", url, errs)
	}
	return out
}

// workAsInvited opens an invitation, logs in with it, pushes the app shop and uses it.
func (r *rental) workAsInvited(invitation string) {
	r.t.Helper()
	r.t.Log(invitation)
	contains(r.t, "the invitation", invitation, "https://"+r.domain+"/enter?", "paas login ")
	contains(r.t, "its page", r.fetch(regexp.MustCompile(`https://\S+/enter\S+`).FindString(invitation)), "<form")
	r.must(r.home, strings.Fields(regexp.MustCompile(`login https://.*`).FindString(invitation)+" --name invited")...)
	dir := r.t.TempDir()
	r.write(dir, "Dockerfile", "FROM busybox\nRUN mkdir /www && echo welcome >/www/index.html\n")
	r.write(dir, "Procfile", "web: exec httpd -f -p $PORT -h /www\n")
	r.mustGit(dir, "init", "-q", "-b", "main")
	r.commit(dir, "First")
	r.must(dir, "apps", "create", "shop")
	r.push(dir)
	contains(r.t, "the app", r.fetch("https://shop."+r.domain), "welcome")
	r.must(dir, "logs")
	contains(r.t, "the limit", r.must(dir, "run", "--", "sh", "-c", `[ $(ulimit -n) -gt 4096 ] && echo raised`), "raised")
}

const inviteOwner = "users invite you@example.com --role owner"

// TestFaultInstallBehindNAT follows the errors of paas install on a cloud host, and does nothing that they do not say.
func TestFaultInstallBehindNAT(t *testing.T) {
	r := newRental(t, "nat", "apps.example.com", "203.0.113.10")
	r.laptop.shell(`ip route add 203.0.113.0/24 dev eth0
		for i in 1 2; do
		  iptables -t nat -A OUTPUT -d 203.0.113.$((9 + i)) -j DNAT --to-destination 10.77.0.$i
		  iptables -A OUTPUT -m conntrack --ctorigdst 10.77.0.$i -j REJECT
		done`)
	r.server.shell("ip link set eth0 mtu 1460; ip route replace default via 10.77.0.254")
	install := r.overSSH("install root@203.0.113.10 --domain apps.example.com")

	r.server.shell(`cd "$1"; cp client.pub plain; echo "command=\"echo 'Log in as the user ubuntu.'; exit 142\" $(cat plain)" >client.pub`, r.keys)
	r.refused("paas install ubuntu@203.0.113.10", install...)
	r.server.shell(`mv "$1/plain" "$1/client.pub"`, r.keys)

	r.server.follow(r.refused("ports 80, 443, 7443 of 203.0.113.10 are closed", install...), "iptables .*--dports")
	r.server.follow(r.refused("firewall blocks links", install...), "iptables")
	r.server.shell("iptables -I INPUT -i eth0 -p tcp --dport 443 -j REJECT") // looks like a port without a listener
	r.server.follow(r.refused("port 443 of 203.0.113.10 is closed", install...), "iptables .*--dports")
	r.succeeds(install, "links work", "the router responds at 203.0.113.10", `"mtu": 1460`, "https://apps.example.com/enter?")

	r.workAsInvited(r.told(strings.Fields(inviteOwner)...))
	for _, line := range []string{"open --dashboard --print", "source github create --print"} {
		r.succeeds(strings.Fields(line), "https://apps.example.com/enter?")
	}
	dir := t.TempDir()
	r.write(dir, "Dockerfile", "FROM busybox\n")
	r.write(dir, "Procfile", "worker: sleep 1d\n")
	r.must(dir, "apps", "create", "worker")
	r.must(dir, "link", "worker", "shop")
	r.must(dir, "deploy", ".", "-a", "worker")
	overLink := []string{"run", "-a", "worker", "--", "sh", "-c",
		`cat /sys/class/net/eth0/mtu; printf 'GET / HTTP/1.0\r\n\r\n' | nc -w 6 $(awk '/shop/{print $1}' /etc/hosts) 80`}
	r.succeeds(overLink, "1460", "welcome")

	r.succeeds(r.overSSH("install root@203.0.113.11 --join server"), "two servers tolerate no failure", "links work")
	r.other.shell(`nft 'add table inet site; add chain inet site inbound { type filter hook input priority 0; }
		add rule inet site inbound meta l4proto udp drop'`)
	contains(t, "doctor on the host, without a login", r.bed.must(t, "exec", r.other.index, "sh", "-c", "paas doctor || true"), "over UDP")
	r.other.follow(r.refused("node h2: a firewall blocks links", "doctor"), "nft")
	r.server.shell("ip link set eth0 mtu 1400")
	advice := r.succeeds([]string{"doctor"}, "node h2: containers start, the host reaches containers, links work", "apps have an MTU of 1460")
	r.server.shell("kill -STOP $(cat /run/systemd/pid)") // the stand-in for systemd cannot stop the service
	r.server.follow(advice, "docker")
	r.server.shell("kill -KILL $(cat /run/systemd/pid)")
	r.prints("node h1: containers start, the host reaches containers, links work", "doctor")
	r.server.shell("docker network inspect $(docker network ls -qf name=paas) | grep 'mtu.*1400'")
	r.prints("welcome", overLink...)
	r.server.shell("! { docker ps -a; docker images; } | grep paas-host-check")
}

// guideCommand returns the arguments of the command in the guide to tunnels that begins with prefix.
func guideCommand(t *testing.T, prefix string) string {
	guide, _ := docs.Open("install.md#cloudflare-tunnel-and-tailscale")
	found := regexp.MustCompile(`(?m)^    (?:sudo )?paas (` + prefix + `.*)$`).FindStringSubmatch(guide.Markdown)
	if found == nil {
		t.Fatalf("the guide has no command %q", prefix)
	}
	return found[1]
}

// startTunnel terminates TLS on the other host and forwards requests to the server's loopback, as Cloudflare and
// cloudflared do together. The user's machine trusts its certificate.
func (r *rental) startTunnel() {
	edge := httptest.NewUnstartedServer(&httputil.ReverseProxy{
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host = "http", "127.0.0.1:80"
			p.SetXForwarded()
		},
		Transport: &http.Transport{DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return r.bed.dial(ctx, r.server.index, address)
		}},
	})
	_ = edge.Listener.Close()
	listening := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with this goroutine
		err := setNetwork(r.bed.network(r.other.index))
		if err == nil {
			edge.Listener, err = net.Listen("tcp", r.other.addr+":443")
		}
		listening <- err
	}()
	if err := <-listening; err != nil {
		r.t.Fatal(err)
	}
	edge.StartTLS()
	r.t.Cleanup(edge.Close)
	r.write(r.keys, "roots.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: edge.Certificate().Raw})))
	r.on = append(r.on, "env", "SSL_CERT_FILE="+r.keys+"/roots.pem", "GIT_SSL_CAINFO="+r.keys+"/roots.pem")
}

func TestFaultInstallBehindTunnel(t *testing.T) {
	r := newRental(t, "tunnel", "example.com", "10.77.0.2")
	r.server.shell("iptables -I INPUT -i p-+ -j ACCEPT; ip route replace default via 10.77.0.254")
	onServer := func(line string) string {
		return r.bed.must(t, append([]string{"exec", r.server.index, "env", "PAAS_HOME=" + r.keys + "/root", r.bin}, strings.Fields(line)...)...)
	}
	contains(t, "a dry run without a domain", onServer("install --dry-run"), "10.77.0.1 is a private address")
	contains(t, "a dry run with the address", onServer("install --dry-run --public-address 203.0.113.10"), "203-0-113-10.sslip.io")
	contains(t, "the installation", onServer(guideCommand(t, "install --domain")), "links work", "https://example.com/enter?")
	r.startTunnel()
	r.workAsInvited(onServer(guideCommand(t, "users invite")))
	r.succeeds([]string{"doctor"}, "https://example.com reaches the cluster", "links work")
}

func TestFaultInstallBehindVPN(t *testing.T) {
	r := newRental(t, "vpn", "apps.example.com", "100.64.0.7")
	r.server.shell("ip address add 100.64.0.7/10 dev eth0; iptables -I INPUT -d 100.64.0.7 -j ACCEPT; iptables -I INPUT -i p-+ -j ACCEPT")
	r.laptop.shell("ip address add 100.64.0.8/10 dev eth0")
	r.succeeds(r.overSSH(guideCommand(t, "install root@")), "https://apps.example.com reaches the cluster")
	r.workAsInvited(r.told(strings.Fields(inviteOwner)...))
	r.other.shell("ip address add 100.64.0.9/10 dev eth0")
	r.succeeds(r.overSSH("install root@100.64.0.9 --advertise 100.64.0.9 --join agent"), "agent h2", "links work")
	r.must(r.home, strings.Fields(guideCommand(t, "settings set public-url"))...)
	r.succeeds([]string{"doctor"}, "node h2: containers start", "point the DNS record of dashboard.apps.example.com")
	r.laptop.shell("echo 100.64.0.7 dashboard.apps.example.com >>/etc/hosts")
	r.prints("https://dashboard.apps.example.com reaches the cluster", "doctor")
}
