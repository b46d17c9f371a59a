//go:build e2e && iac

package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

const ansibleInventory = `[paas_servers]
h1 ansible_host=10.77.0.1 paas_zone=a
h2 ansible_host=10.77.0.2 paas_zone=b
h3 ansible_host=10.77.0.3 paas_zone=c
[paas_agents]
h4 ansible_host=10.77.0.4 paas_zone=a
[all:vars]
ansible_user=root
ansible_become=false
ansible_python_interpreter=/usr/bin/python3
ansible_ssh_common_args=-F /dev/null -i %[1]s/client -o UserKnownHostsFile=%[1]s/known_hosts -o StrictHostKeyChecking=accept-new
paas_domain=apps.test
`

// playbook runs ansible/cluster.yml from the outside of a test bed.
type playbook struct {
	t   *testing.T
	bed *bed
	dir string
}

func newPlaybook(t *testing.T) *playbook {
	p := &playbook{t: t, dir: t.TempDir(), bed: newBed(t, "ansible", "4", "")}
	systemctl, err := filepath.Abs("testdata/systemctl")
	if err == nil {
		err = os.WriteFile(filepath.Join(p.dir, "inventory"), fmt.Appendf(nil, ansibleInventory, p.dir), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"host", "client"} {
		p.on("0", "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", filepath.Join(p.dir, key))
	}
	for _, i := range []string{"1", "2", "3", "4"} {
		p.on(i, "sh", "-c", managedHostSetup, "sh", p.dir, systemctl)
	}
	p.bed.must(t, "load", "busybox:latest", "--to", "1")
	t.Cleanup(func() {
		for _, i := range []string{"1", "2", "3", "4"} {
			if log, _ := os.ReadFile("/run/testbed-" + p.bed.id + "/h" + i + "/run/systemd/journal"); t.Failed() {
				t.Logf("the log of h%s:\n%s", i, tail(string(log), 15))
			}
		}
	})
	return p
}

func (p *playbook) on(host string, args ...string) string {
	p.t.Helper()
	return p.bed.must(p.t, append([]string{"exec", host}, args...)...)
}

// paas runs the CLI with the login that the role has left on the first server.
func (p *playbook) paas(args ...string) string {
	p.t.Helper()
	return p.on("1", append([]string{"env", "-i", "HOME=/root", "/usr/local/bin/paas"}, args...)...)
}

// run returns the playbook's output, and the hosts that it has changed.
func (p *playbook) run(binary string, args ...string) (out string, changed []string, err error) {
	full := p.bed.command(append([]string{"exec", "0", "ansible-playbook", "-v", "-i", filepath.Join(p.dir, "inventory"),
		"-e", "paas_binary=" + binary, "../../ansible/cluster.yml"}, args...)...)
	cmd := exec.Command(full[0], full[1:]...)
	cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8", "ANSIBLE_HOME="+p.dir, "ANSIBLE_PIPELINING=1", "ANSIBLE_NOCOLOR=1",
		"ANSIBLE_SSH_CONTROL_PATH_DIR="+p.dir)
	began := time.Now()
	text, err := cmd.CombinedOutput()
	for _, m := range regexp.MustCompile(`(?m)^(h\d) +: ok=\d+ +changed=[1-9]`).FindAllSubmatch(text, -1) {
		changed = append(changed, string(m[1]))
	}
	p.t.Logf("ansible-playbook %s: changed %v, %v, after %v", args, changed, err, time.Since(began).Round(time.Second))
	return string(text), changed, err
}

func (p *playbook) changes(want, binary string, args ...string) string {
	p.t.Helper()
	out, changed, err := p.run(binary, args...)
	if err != nil || strings.Join(changed, " ") != want {
		p.t.Fatalf("changed %v, want [%s]: %v\n%s", changed, want, err, tail(out, 20))
	}
	return out
}

// files describes what an installation may change on all hosts.
func (p *playbook) files() (all string) {
	for _, i := range []string{"1", "2", "3", "4"} {
		all += p.on(i, "sh", "-c", `ls /var/lib; cat /run/systemd/pid /etc/paas/* 2>/dev/null
			ls -liA --full-time /usr/local/bin /etc/systemd/system/paas.service /root/.config/paas 2>/dev/null; true`)
	}
	return all
}

func TestAnsibleInstallsAndUpgradesACluster(t *testing.T) {
	binary, next := os.Getenv("PAAS_BINARY"), os.Getenv("PAAS_NEXT_BINARY")
	if binary == "" || next == "" {
		t.Fatal("PAAS_BINARY and PAAS_NEXT_BINARY name no binaries; run: make ansible")
	}
	p := newPlaybook(t)
	before := p.files()
	contains(t, "check mode", p.changes("h1 h2 h3 h4", binary, "--check"), "start paas and wait", "--zone=c")
	if after := p.files(); after != before {
		t.Fatalf("check mode changed the hosts from\n%s\nto\n%s", before, after)
	}
	if out := p.changes("h1 h2 h3 h4", binary); regexp.MustCompile(`paas://|"dashboard`).MatchString(out) {
		t.Errorf("the output has a secret:\n%s", out)
	}
	before = p.files()
	p.changes("", binary)
	if after := p.files(); after != before || strings.Contains(after, "PAAS_JOIN") {
		t.Fatalf("the second run changed the hosts from\n%s\nto\n%s", before, after)
	}
	p.upgrade(next)
	p.refusals(next)
	p.lostDisks(next)
}

// upgrade rolls out a binary and a setting while an app gets requests at each server.
func (p *playbook) upgrade(next string) {
	var status struct {
		Leader string
		EdgeCA string `json:"edge_ca"`
	}
	if err := json.Unmarshal([]byte(p.paas("status", "--json")), &status); err != nil {
		p.t.Fatal(err)
	}
	source := p.t.TempDir()
	fixture.WriteFile(p.t, filepath.Join(source, "Dockerfile"), httpdDockerfile("hello"))
	p.paas("apps", "create", "site", "--no-remote")
	p.on("1", "sh", "-c", `DOCKER_BUILDKIT=0 docker build -q -t site:1 "$1"`, "sh", source)
	p.paas("deploy", "-a", "site", "--image", "site:1")
	p.paas("scale", "-a", "site", "web=3")
	stop := p.load(status.EdgeCA)
	out := p.changes("h1 h2 h3 h4", next, "-e", `{"paas_settings": {"host-memory": "2G", "trust-proxy": ["192.0.2.1", "192.0.2.2"]}}`)
	stop()
	contains(p.t, "settings", p.on("4", "cat", "/etc/paas/server.env"), "=2G", "--trust-proxy=192.0.2.1 --trust-proxy=192.0.2.2")
	var order []string
	for _, m := range regexp.MustCompile(`Install paas\] \*+\nchanged: \[(h\d)\]`).FindAllStringSubmatch(out, -1) {
		order = append(order, m[1])
	}
	if len(order) != 4 || order[2] != status.Leader || order[3] != "h4" {
		p.t.Errorf("the order was %v, want followers, %s, h4", order, status.Leader)
	}
	var nodes []struct {
		Name, Zone, State, Version string
		Server                     bool
	}
	if err := json.Unmarshal([]byte(p.paas("nodes", "--json")), &nodes); err != nil || len(nodes) != 4 {
		p.t.Fatalf("nodes: %v, %v", nodes, err)
	}
	for _, n := range nodes {
		if n.State != "up" || !strings.HasSuffix(n.Version, "-next") || n.Server != (n.Name != "h4") {
			p.t.Errorf("after the upgrade: %+v", n)
		}
	}
	if tokens := p.paas("token", "list", "--json"); strings.Count(tokens, `"created_by": "paas install"`) != 1 {
		p.t.Errorf("want only the first server's login:\n%s", tokens)
	}
}

// load sends requests to the servers in turn. stop fails the test if one has failed.
func (p *playbook) load(ca string) (stop func()) {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(ca))
	ctx, cancel := context.WithTimeout(p.t.Context(), 15*time.Minute)
	var sent int
	var failures []string
	done := make(chan struct{})
	client := &http.Client{Timeout: 40 * time.Second, Transport: &http.Transport{DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{RootCAs: pool}, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return p.bed.dial(ctx, "0", fmt.Sprintf("10.77.0.%d:443", sent%3+1))
		}}}
	go func() {
		defer close(done)
		for tick := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-tick {
			if code, body := (&host{t: p.t, client: client}).get("https://site.apps.test/"); code != http.StatusOK {
				failures = append(failures, fmt.Sprintf("h%d: %d %.200s", sent%3+1, code, body))
			}
			sent++
		}
	}()
	return func() {
		cancel()
		<-done
		p.t.Logf("%d requests, %d failed", sent, len(failures))
		if sent < 100 || failures != nil {
			p.t.Errorf("%d requests; failed: %q", sent, slices.Compact(failures))
		}
	}
}

func (p *playbook) refuses(want, binary string, args ...string) string {
	p.t.Helper()
	out, changed, err := p.run(binary, args...)
	if err == nil || changed != nil || !strings.Contains(out, want) {
		p.t.Errorf("want a refusal with %q, but it changed %v: %v\n%s", want, changed, err, tail(out, 30))
	}
	return out
}

// stop does what "systemctl stop paas" would: it ends the stand-in for systemd, and paas.
func (p *playbook) stop(host string) {
	p.on(host, "sh", "-ec", `cd /run/systemd; pid=$(cat pid)
		kill $(ps -o ppid= -p "$pid") "$pid"
		while [ -e "/proc/$pid/exe" ]; do sleep 0.1; done
		rm pid notify`)
}

func (p *playbook) refusals(binary string) {
	p.refuses("no-such-flag", binary, "--limit", "h2", "-e", `{"paas_settings": {"no-such-flag": 1}}`)

	p.stop("3")
	await.Within(p.t, "h3 is down", 2*time.Minute, func() string {
		out, _ := exec.Command("env", p.bed.command("exec", "1", "env", "-i", "HOME=/root", "/usr/local/bin/paas", "nodes")...).Output()
		if !strings.Contains(string(out), "down") {
			return "nodes: " + string(out)
		}
		return ""
	})
	p.refuses("Wait until the other servers are up", binary, "--limit", "h2", "-e", `{"paas_zone": "d", "paas_wait_seconds": 4}`)
}

// lostDisks empties the data directories of the stopped h3, and then of the first server. Their units stay.
func (p *playbook) lostDisks(binary string) {
	const wipe = `rm -r "$HOST_DATA"/lib/paas/*`
	p.on("3", "sh", "-c", wipe)
	p.paas("nodes", "remove", "h3", "--force", "--yes")
	p.changes("h3", binary, "--limit", "h3", "-e", "paas_wait_seconds=60")
	contains(p.t, "the servers", p.paas("status", "--json"), `"h3"`)

	p.stop("1")
	p.on("1", "sh", "-c", wipe)
	p.refuses("Set paas_first_server to h2 or h3", binary, "--limit", "h1")

	oneServer := strings.NewReplacer("h2 ", "#", "h3 ", "#").Replace(fmt.Sprintf(ansibleInventory, p.dir))
	fixture.WriteFile(p.t, filepath.Join(p.dir, "inventory"), oneServer)
	contains(p.t, "with only an agent left", p.refuses("there is one already, on h4.", binary), "paas server --restore")
}
