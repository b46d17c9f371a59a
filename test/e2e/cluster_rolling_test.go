//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/cluster"
	"paas/identity/release/releasetest"
	"paas/internal/testutil/fixture"
)

const releaseSigner = "owner"

// TestClusterRollingUpgrade upgrades a server and an agent under load, after a release that crashes.
func TestClusterRollingUpgrade(t *testing.T) {
	f := startUpgradableFleet(t, plan{kind: "rolling", servers: 1, agents: 1})
	f.refusesBadReleases()
	f.revertsBrokenRelease("exit 1", "exited before it was healthy")
	f.upgradeUnderLoad("v9.0.1", "shop")
}

// TestClusterRollingUpgradeFromTheLastRelease lets the released binaries carry out their own upgrade, under load.
func TestClusterRollingUpgradeFromTheLastRelease(t *testing.T) {
	f := startUpgradableFleet(t, plan{kind: "released", servers: 1, agents: 1, program: releasedProgram(t, lastRelease)})
	f.upgradeUnderLoad("v9.0.1", "shop")
}

// startUpgradableFleet is placeFleet and startUpgradable, and deploys the app shop.
func startUpgradableFleet(t *testing.T, p plan) *fleet {
	f := placeFleet(t, p)
	f.startUpgradable()
	f.deployProbe("shop", 1)
	return f
}

// startUpgradable starts nodes that trust the test's releases, each with its own copy of the program.
func (f *fleet) startUpgradable() {
	for _, m := range f.members {
		m.install(m.program)
	}
	f.members[0].start()
	f.login()
	for _, m := range f.members[1:] {
		m.join()
	}
	f.allUp(time.Minute)
	f.await("all servers vote", 30*time.Second, f.notVoting)
}

// installProgram installs the program under test.
func (m *member) installProgram() { m.install(m.f.bin) }

// install gives m its own copy of a program, and the release key, from its next start on.
func (m *member) install(program string) {
	m.f.t.Helper()
	m.program = filepath.Join(m.home, "bin", "paas")
	fixture.Run(m.f.t, exec.Command("install", "-D", program, m.program))
	key, _ := releasetest.Sign(m.f.t, releaseSigner, "")
	m.flags = append(slices.Clone(m.flags), "--release-key", string(key))
}

// buildRelease links the product with another version, and returns the directory of its release.
func buildRelease(t testing.TB, version string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "paas")
	build := exec.Command("go", "build", "-C", "../..", "-ldflags", "-s -w -X paas/cli.version="+version, "-o", path, ".")
	fixture.Run(t, build)
	binary := fixture.ReadFile(t, path)
	return releasetest.New(t, releaseSigner, version, binary).Dir(t)
}

// versions returns the nodes' names and versions, and the events that no upgrade may cause.
func (f *fleet) versions() (versions, disturbances string) {
	f.t.Helper()
	var nodes []cluster.Node
	f.into(&nodes, f.home, "nodes", "--json")
	for _, n := range nodes {
		versions += n.Name + "=" + n.Version + " "
	}
	var state struct{ Events []cluster.Event }
	f.into(&state, f.home, "cluster", "export")
	for _, e := range state.Events {
		if e.Action == "node.down" || strings.Contains(e.Text, "standby") {
			disturbances += e.Text + "\n"
		}
	}
	return versions, disturbances
}

func (f *fleet) upgradeFails(dir, want string) {
	f.t.Helper()
	out, errs, code := f.paas(f.home, "cluster", "upgrade", "--from", dir)
	if code == 0 || !strings.Contains(errs, want) {
		f.t.Errorf("exit %d, want a failure with %q:\n%s%s", code, want, out, errs)
	}
}

// refusesBadReleases requires that no node restarts for a release that is forged or corrupt.
func (f *fleet) refusesBadReleases() {
	f.t.Helper()
	f.upgradeFails(releasetest.New(f.t, "stranger", "v9.0.0", []byte("x")).Dir(f.t), "untrusted key")
	changed := releasetest.New(f.t, releaseSigner, "v9.0.0", []byte("x"))
	changed.Archive[len(changed.Archive)/2]++
	f.upgradeFails(changed.Dir(f.t), "is corrupt")
	f.upgradeFails(releasetest.New(f.t, releaseSigner, "v9.0.0", []byte("\x7fELF, but truncated")).Dir(f.t),
		"does not run on this host")
	for _, m := range f.members {
		if strings.Contains(m.said(), "restarting with a new binary") {
			f.t.Errorf("%s has restarted", m.name)
		}
	}
}

// revertsBrokenRelease tries a release whose binary tells its version, and otherwise runs a shell command. It acts as
// the service manager meanwhile.
func (f *fleet) revertsBrokenRelease(command, want string) {
	f.t.Helper()
	script := fmt.Sprintf("#!/bin/sh\n[ $1 = version ] || %s\necho '{\"version\":\"v9.0.0\",\"feature_level\":%d}'\n",
		command, cluster.FeatureLevel)
	versions, disturbances := f.versions()
	release := releasetest.New(f.t, releaseSigner, "v9.0.0", []byte(script)).Dir(f.t)
	f.must(f.home, "cluster", "upgrade", "--detach", "--yes", "--from", release) // it may be a downgrade
	var broken *member
	f.await("a node exits", cluster.NodeUpgradeTime, func() string {
		if i := slices.IndexFunc(f.members, func(m *member) bool { return !m.running() }); i >= 0 {
			broken = f.members[i]
			return ""
		}
		return "all run"
	})
	broken.start()
	f.await("the upgrade fails", time.Minute, func() string {
		_, errs, _ := f.paas(f.home, "cluster", "upgrade", "--status")
		return lacks(errs, "node "+broken.name+": v9.0.0 "+want)
	})
	if nowVersions, now := f.versions(); nowVersions != versions || now != disturbances {
		f.t.Errorf("after the failed upgrade: %s\n%s", nowVersions, strings.TrimPrefix(now, disturbances))
	}
}

// upgradeUnderLoad is upgradeWithRequests, and then checks the backup and the binaries that the upgrade has left.
func (f *fleet) upgradeUnderLoad(version string, apps ...string) {
	f.t.Helper()
	f.upgradeWithRequests(version, apps...)
	f.checkUpgradeFiles(version)
}

// upgradeWithRequests upgrades to a new build while every router gets GET and POST requests for apps. No request may fail,
// no node count as down, and no container be replaced.
func (f *fleet) upgradeWithRequests(version string, apps ...string) {
	f.t.Helper()
	dir := buildRelease(f.t, version)
	_, disturbances := f.versions()
	var loads []*load
	containers := map[string][]string{}
	for _, app := range apps {
		containers[app] = f.allContainers(app)
		for _, m := range f.members {
			entry, url := f.through(m), "https://"+app+".localhost/"
			f.await(app+" responds through "+m.name, time.Minute, func() string { return ask(entry.client, url, "version=") })
			loads = append(loads, entry.load(url, "version=", 8), entry.posts(url+"slow?for=100ms", 4))
		}
	}
	began := time.Now()
	out, errs, code := f.paas(f.home, "cluster", "upgrade", "--from", dir)
	f.t.Logf("the upgrade took %v:\n%s%s", time.Since(began).Round(time.Second), errs, out)
	for _, l := range loads {
		l.stop(f.t)
	}
	versions, now := f.versions()
	if code != 0 || strings.Count(versions, "="+version) != len(f.members) || now != disturbances {
		f.t.Fatalf("exit %d, %s\n%s", code, versions, strings.TrimPrefix(now, disturbances))
	}
	for app, before := range containers {
		if after := f.allContainers(app); !slices.Equal(before, after) {
			f.t.Errorf("containers of %s were replaced: %v, before %v", app, after, before)
		}
	}
}

// checkUpgradeFiles verifies the backup that an upgrade has made, and restarts a node from its installed binary.
func (f *fleet) checkUpgradeFiles(version string) {
	f.t.Helper()
	server := f.members[0]
	f.must(f.home, "backup", "verify", server.data()+"/upgrade/state.backup", "--passphrase-file", server.data()+"/upgrade/passphrase")
	last := f.members[len(f.members)-1]
	last.end(syscall.SIGTERM)
	last.start()
	if said, _, _ := f.run(f.home, "", last.program, "version"); !strings.Contains(said, version) {
		f.t.Errorf("the installed binary is %s", said)
	}
	if said, _, _ := f.run(f.home, "", last.program+".previous", "version"); !strings.HasPrefix(said, "paas ") ||
		strings.Contains(said, version) {
		f.t.Errorf("the previous binary is %s", said)
	}
	f.allUp(time.Minute)
}
