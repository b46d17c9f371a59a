package service

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"paas/cluster"
	"paas/identity"
)

var withDomain = Request{Set: []Flag{{"domain", "apps.example.com"}, {"zone", "a"}}}

func joinRequest(role string) Request {
	id, secret, _ := identity.NewJoinSecret()
	token := identity.JoinString{Addresses: []string{"203.0.113.9:7443"}, Fingerprint: "sha256:" + strings.Repeat("a", 64),
		ID: id, Secret: secret}
	return Request{Join: role, JoinToken: token.Reveal(), Cluster: token.Fingerprint}
}

func TestNewHostGetsDockerAndTheService(t *testing.T) {
	m := newMachine(t)
	m.programs, m.docker = []string{"apt-get"}, false
	dry := withDomain
	dry.DryRun = true
	before, planned := m.files(), m.install(dry)
	if m.ran != nil || m.files() != before {
		t.Fatalf("a dry run ran %v", m.ran)
	}
	if diff := cmp.Diff(planned, m.install(withDomain)); diff != "" {
		t.Errorf("the dry run had other steps:\n%s", diff)
	}
	want := []string{
		"apt-get -qq update",
		"apt-get -qq install --yes --no-install-recommends git docker.io apparmor ca-certificates docker-cli",
		"systemctl enable --now docker", "systemctl daemon-reload", "systemctl enable paas", "systemctl restart paas",
	}
	if diff := cmp.Diff(want, m.ran); diff != "" {
		t.Error(diff)
	}
	if got := m.get(SettingsPath); got != "PAAS_FLAGS=--domain=apps.example.com --zone=a --advertise=203.0.113.10\n" {
		t.Errorf("settings: %q", got)
	}
	if m.get(BinaryPath) != "binary 1" || !strings.Contains(m.get(UnitPath), "\nOOMPolicy=continue\n") {
		t.Errorf("files:\n%s", m.files())
	}
}

// The binary is a fifth of the smallest server's memory, which the node needs while it starts.
func TestInstallDoesNotHoldTheBinaryInMemory(t *testing.T) {
	const binaryBytes = 32 << 20
	m := newMachine(t)
	m.must(os.Truncate(m.Self.Path, binaryBytes))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	m.install(withDomain)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > binaryBytes/4 {
		t.Errorf("the installation allocated %d bytes", allocated)
	}
	if got := len(m.get(BinaryPath)); got != binaryBytes {
		t.Errorf("the installed binary has %d bytes", got)
	}
}

func TestDockerComesOnlyFromDistributionsThatHaveIt(t *testing.T) {
	m := newMachine(t)
	m.programs, m.docker = []string{"dnf", "git"}, false
	m.put("/etc/os-release", "ID=\"rocky\"\nID_LIKE=\"rhel centos fedora\"\n")
	m.refuses(withDomain, "Docker is not installed")
	m.put("/etc/os-release", "ID=fedora\n")
	m.install(withDomain)
	if m.ran[0] != "dnf install --quiet --assumeyes moby-engine" {
		t.Errorf("ran %v", m.ran)
	}
}

func TestSecondRunChangesOnlyWhatItNames(t *testing.T) {
	m := newMachine(t)
	m.install(withDomain)
	m.put(SettingsPath, "# ours\nPAAS_HOST_CPUS=2\n"+m.get(SettingsPath))
	files := m.files()
	for _, r := range []Request{withDomain, {}, {Join: "server", Set: []Flag{{"host-cpus", "2"}}}} {
		if steps := m.install(r); len(steps) > 0 || m.ran != nil || m.files() != files {
			t.Errorf("%+v: did %v and ran %v", r, steps, m.ran)
		}
	}
	m.install(Request{Set: []Flag{{"zone", "b"}, {"http3", "true"}}, Unset: []string{"host-cpus"}})
	want := "# ours\nPAAS_FLAGS=--domain=apps.example.com --advertise=203.0.113.10 --zone=b --http3=true\n"
	if got := m.get(SettingsPath); got != want || !slices.Equal(m.ran, []string{"systemctl restart paas"}) {
		t.Errorf("ran %v, with the settings %q", m.ran, got)
	}
}

func TestManualInstallationIsAdopted(t *testing.T) {
	m := newMachine(t)
	const released = "[Service]\nExecStart=/usr/local/bin/paas $PAAS_MODE --data /var/lib/paas $PAAS_FLAGS\n"
	const byHand = "PAAS_MODE=agent\nPAAS_FLAGS=\"--advertise 192.0.2.10 --router --zone a\"\n"
	m.put(BinaryPath, "binary 0")
	m.put(SettingsPath, byHand)
	m.put(UnitPath, released)
	m.start()
	m.put(UnitPath, strings.Replace(released, "/var/lib/paas", "/srv/paas", 1))
	m.refuses(Request{}, "edited by hand")
	if _, err := m.Uninstall(t.Context(), &Request{Purge: true}); err == nil || !m.exists(DataDir) {
		t.Errorf("uninstall with an edited unit: %v", err)
	}
	m.put(UnitPath, released)
	m.Inspect = func(context.Context, string) (Binary, error) { return Binary{Version: "released"}, nil }
	m.fails = "systemctl enable"
	m.refuses(Request{}, "cannot enable") // the new binary has not run, so the old one returns
	m.fails = ""
	m.install(Request{Set: []Flag{{"zone", "a"}}})
	if m.get(SettingsPath) != byHand || m.get(BinaryPath+".previous") != "binary 0" || m.get(previousUnit) != released {
		t.Errorf("files:\n%s", m.files())
	}
}

func TestPackagedBinaryRunsInPlaceAndIsRestartedAfterItsUpgrade(t *testing.T) {
	m := newMachine(t)
	m.Self.Path, m.Self.Packaged = "/usr/bin/paas", true
	m.put("/usr/bin/paas", "binary 1")
	m.install(withDomain)
	if m.exists(BinaryPath) || binaryOf(m.get(UnitPath)) != "/usr/bin/paas" {
		t.Errorf("files:\n%s", m.files())
	}
	m.put("/usr/bin/paas", "binary 2")
	m.install(Request{})
	if !slices.Equal(m.ran, []string{"systemctl restart paas"}) {
		t.Errorf("ran %v", m.ran)
	}
}

func TestDefaultsWorkBehindNAT(t *testing.T) {
	m := newMachine(t)
	m.SourceAddress = func(string) (netip.Addr, error) { return netip.MustParseAddr("10.0.0.5"), nil }
	m.install(Request{PublicName: "vm.example.com", PublicIPs: []netip.Addr{netip.MustParseAddr("203.0.113.7")}})
	if got := m.get(SettingsPath); got != "PAAS_FLAGS=--advertise=10.0.0.5 --tls-san=vm.example.com --domain=203-0-113-7.sslip.io\n" {
		t.Errorf("settings: %q", got)
	}
}

func TestJoinTokenIsNotKept(t *testing.T) {
	m := newMachine(t)
	steps := m.install(joinRequest("agent"))
	if got := m.get(SettingsPath); got != "PAAS_MODE=agent\nPAAS_FLAGS=--advertise=203.0.113.10\n" {
		t.Errorf("settings: %q", got)
	}
	if shown := strings.Join(steps, "") + m.notes.String(); strings.Contains(shown, "paas://") {
		t.Errorf("the token is shown: %s", shown)
	}
}

func TestFailuresLeaveANewHostAsItWas(t *testing.T) {
	filtered := withDomain
	filtered.Filtered = map[string]string{"7443": "the connection timed out"}
	for want, c := range map[string]struct {
		request Request
		prepare func(*machine)
	}{
		"does not run systemd": {withDomain, func(m *machine) { m.must(os.RemoveAll(m.path("/run"))) }},
		"Docker is installed":  {withDomain, func(m *machine) { m.put("/var/snap/docker/current/config/daemon.json", "") }},
		"installed as a snap":  {withDomain, func(m *machine) { m.put("/snap/docker/current/bin/dockerd", "") }},
		"TCP port 7443 of":     {filtered, func(*machine) {}},
		"100 MiB are free":     {withDomain, func(m *machine) { m.FreeBytes = func(string) (int64, error) { return 100 << 20, nil } }},
		"in use by nginx": {withDomain, func(m *machine) {
			m.CheckPort = func(string, string) error { return cluster.Conflict("port", "in use by nginx") }
		}},
		"no A or AAAA record": {withDomain, func(m *machine) {
			m.Lookup = func(context.Context, string) ([]netip.Addr, error) { return nil, errors.New("no such host") }
		}},
		"it points to 203.0.113.10": {Request{Set: []Flag{{"domain", "example.com"}, {"advertise", "203.0.113.11"}}},
			func(*machine) {}},
		"cannot reach": {joinRequest("server"), func(m *machine) {
			m.CheckJoin = func(context.Context, identity.JoinString, identity.Role, string) error {
				return cluster.Conflict("join", "cannot reach").WithHint("open it")
			}
		}},
		"cannot install packages": {withDomain, func(m *machine) { m.programs, m.fails = []string{"apt-get"}, "apt-get" }},
		"cannot enable":           {withDomain, func(m *machine) { m.fails = "systemctl enable paas" }},
		"the last words":          {withDomain, func(m *machine) { m.fails = "systemctl restart" }},
	} {
		m := newMachine(t)
		c.prepare(m)
		m.refuses(c.request, want)
	}
}

func TestFailuresLeaveANodeRunning(t *testing.T) {
	m := newMachine(t)
	m.install(withDomain)
	m.refuses(Request{Join: "agent"}, "cannot change its role")
	m.refuses(joinRequest("server"), "another cluster")
	m.refuses(Request{Set: []Flag{{"domain", "other.example.com"}}}, "only to a new cluster")
	m.must(os.WriteFile(m.Self.Path, []byte("binary 2"), 0o755))
	m.fails = "systemctl restart"
	m.refuses(Request{Set: []Flag{{"host-memory", "9T"}}}, "did not start")
	m.Self.FeatureLevel--
	m.refuses(Request{}, "cannot read the state")
}

// userRules is in the format of ufw 0.36.
const userRules = `### tuple ### allow tcp 22 0.0.0.0/0 any 0.0.0.0/0 OpenSSH - in
### tuple ### allow tcp 7000:7500 0.0.0.0/0 any 198.51.100.0/24 in
### tuple ### allow tcp 443 0.0.0.0/0 any 0.0.0.0/0 out
`

func TestUFWGetsTheRulesThatItLacks(t *testing.T) {
	m := newMachine(t)
	m.programs = append(m.programs, "ufw")
	m.put("/etc/ufw/ufw.conf", "ENABLED=yes\n")
	m.put("/etc/ufw/user.rules", userRules)
	r := withDomain
	r.Filtered = map[string]string{"80": "timed out", "443": "timed out"}
	m.install(r)
	want := []string{"ufw allow in on p-+ comment paas", "ufw allow 80/tcp comment paas", "ufw allow 443/tcp comment paas"}
	if diff := cmp.Diff(want, m.ran[:3]); diff != "" {
		t.Error(diff)
	}
	m.put("/etc/ufw/user.rules", userRules+"### tuple ### allow any any 0.0.0.0/0 any 0.0.0.0/0 in_p-+ comment=70616173\n")
	if len(m.install(withDomain)) > 0 { // 80 and 443 were closed on purpose
		t.Errorf("with the rule: ran %v", m.ran)
	}
	_, err := m.Uninstall(t.Context(), &Request{})
	if deletions := strings.Count(strings.Join(m.ran, "\n"), "ufw delete"); err != nil || deletions != 1 {
		t.Errorf("%v after running %v", err, m.ran)
	}
}

func TestSSHPortIsOpenedWhenItIsTurnedOn(t *testing.T) {
	m := newMachine(t)
	m.programs = append(m.programs, "ufw")
	m.put("/etc/ufw/ufw.conf", "ENABLED=yes\n")
	m.put("/etc/ufw/user.rules", userRules)
	const rule = "ufw allow 2222/tcp comment paas"
	m.install(withDomain)
	if slices.Contains(m.ran, rule) {
		t.Errorf("without --ssh, ran %v", m.ran)
	}
	m.install(Request{Set: []Flag{{"ssh", ":2222"}}})
	if !slices.Contains(m.ran, rule) {
		t.Errorf("with --ssh, ran %v", m.ran)
	}
}

func TestUninstallKeepsTheStateUnlessItPurges(t *testing.T) {
	m := newMachine(t)
	pristine := m.files()
	m.install(joinRequest("agent"))
	installed := m.files()
	_, err := m.Uninstall(t.Context(), &Request{})
	if err != nil || m.active || m.exists(UnitPath) || m.exists(BinaryPath) {
		t.Errorf("%v:\n%s", err, m.files())
	}
	m.install(Request{})
	if m.files() != installed {
		t.Errorf("the node did not come back as it was:\n%s", m.files())
	}
	if _, err := m.Uninstall(t.Context(), &Request{Purge: true}); err != nil || m.files() != pristine {
		t.Errorf("%v:\n%s", err, m.files())
	}
}

func TestOnlyManagedUnitsAreRefreshed(t *testing.T) {
	m := newMachine(t)
	outdated := strings.Replace(unitText, "OOMPolicy=continue\n", "", 1)
	_, byHand, _ := strings.Cut(outdated, "\n")
	for unit, want := range map[string]string{outdated: unitText, byHand: byHand} {
		m.put(UnitPath, unit)
		m.must(m.refreshUnit(t.Context(), BinaryPath))
		if m.get(UnitPath) != want {
			t.Errorf("unit:\n%s", m.get(UnitPath))
		}
	}
}

func TestOnlyARestartOfTheOwnUnitIsPlanned(t *testing.T) {
	for jobs, want := range map[string]bool{
		"212 paas.service restart running\n":                                  true,
		"212 paas.service stop running\n90 reboot.target start waiting\n":     false,
		"212 paas.service stop running\n213 docker.service restart waiting\n": false,
		"": false,
	} {
		if got := hasRestartJob(jobs, "0::/paas.service\n"); got != want {
			t.Errorf("%q: %t", jobs, got)
		}
	}
}

func FuzzSettingsKeepOtherFlags(f *testing.F) {
	f.Add("# note\nPAAS_FLAGS=--zone a --router --label k=v\nPAAS_NAME=x", "b")
	f.Fuzz(func(t *testing.T, text, zone string) {
		before := settings(text)
		after, err := before.with("zone", zone)
		invalid := func(f Flag) bool { return f.Validate() != nil }
		if err != nil || slices.ContainsFunc(append(before.flags(), Flag{"zone", zone}), invalid) || len(strings.Fields(zone)) != 1 ||
			strings.TrimSpace(zone) != zone {
			return
		}
		if after.get("zone") != zone || !slices.Equal(after.values("label"), before.values("label")) || after.role() != before.role() {
			t.Errorf("%q became %q", before, after)
		}
	})
}

func TestServerThatHasJoinedIsNotUndone(t *testing.T) {
	m := newMachine(t)
	m.Run = func(ctx context.Context, args ...string) (string, error) {
		out, err := m.run(ctx, args...)
		if slices.Contains(args, "restart") {
			err = errors.New("timeout")
		}
		return out, err
	}
	r := joinRequest("server")
	if _, err := m.Install(t.Context(), &r); err == nil || !m.active || !m.exists(DataDir+"/node") || !m.exists(UnitPath) {
		t.Errorf("%v, after running %v", err, m.ran)
	}
}

func TestInterruptionBeforeTheRestartLeavesTheNodeRunning(t *testing.T) {
	m := newMachine(t)
	m.install(withDomain)
	files := m.files()
	ctx, cancel := context.WithCancel(t.Context())
	m.Notef, m.ran = func(string, ...any) { cancel() }, nil
	if _, err := m.Install(ctx, &Request{Set: []Flag{{"zone", "b"}}}); err == nil || m.ran != nil || m.files() != files {
		t.Errorf("%v, after running %v", err, m.ran)
	}
}

func TestRestoredStateAcceptsItsDomainAndKeysAddUp(t *testing.T) {
	m := newMachine(t)
	m.install(withDomain)
	m.must(m.remove(SettingsPath))
	m.install(withDomain)
	for _, key := range []string{"A", "B", "A"} {
		m.install(Request{Set: []Flag{{"release-key", key}}})
	}
	if keys := settings(m.get(SettingsPath)).values("release-key"); !slices.Equal(keys, []string{"A", "B"}) {
		t.Errorf("keys: %v", keys)
	}
}

func TestUninstallSparesAServerThatTheQuorumNeeds(t *testing.T) {
	m := newMachine(t)
	m.install(withDomain)
	m.Console = func(context.Context, string, ConsoleQuery) (*Node, error) {
		return &Node{Name: "one", Essential: true}, nil
	}
	if _, err := m.Uninstall(t.Context(), &Request{Purge: true}); cluster.KindOf(err) != cluster.KindConflict || !m.active {
		t.Errorf("%v, after running %v", err, m.ran)
	}
	if _, err := m.Uninstall(t.Context(), &Request{Force: true}); err != nil || m.active {
		t.Errorf("with force: %v", err)
	}
}
