package service

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"

	"paas/cluster"
	"paas/identity"
)

// installation is a Request with the facts of its host.
type installation struct {
	*Host
	request *Request

	unit      string         // the present one; "" if there is none
	old, next settings       // before and after
	node      *identity.Node // nil if the data directory belongs to no node yet
	previous  Binary         // that the present unit starts
	active    bool           // the service is running
	join      *identity.JoinString

	binary       string // the path that the new unit starts
	copiesBinary bool
	started      bool // the service was started with the new files
	stopped      bool // an undo has stopped the service
}

// Install sets the host up as r describes, and returns when the node is healthy.
func (h *Host) Install(ctx context.Context, r *Request) (*Result, error) {
	in := &installation{Host: h, request: r}
	if err := in.inspect(ctx); err != nil {
		return nil, err
	}
	if err := cmp.Or(in.checkIdentity(), in.checkRestore(), in.checkDowngrade(), in.chooseSettings()); err != nil {
		return nil, err
	}
	in.warnOfLostAddress()
	if err := cmp.Or(in.checkSnap(), in.checkDisk(), in.checkPorts(), in.checkDNS(ctx)); err != nil {
		return nil, err
	}
	steps, err := in.plan(ctx)
	if err != nil {
		return nil, err
	}
	result, err := h.perform(ctx, steps, r)
	if in.stopped && in.active { // the files are as they were
		h.Notef("  start paas again\n")
		if _, err := h.Run(context.WithoutCancel(ctx), systemctl("start", "--no-block", "paas")...); err != nil {
			h.Warnf("paas is not running: %v", err)
		}
	}
	if err != nil || r.DryRun {
		return result, err
	}
	result.Firewall = h.Firewall(ctx)
	result.Node, err = in.describeNode(ctx)
	if domain := r.Values("domain"); err == nil && domain != nil && domain[0] != result.Node.Domain {
		h.Warnf("--domain applies only to a new cluster; this one has %s; to change it: paas settings set domain=%s",
			result.Node.Domain, domain[0])
	}
	return result, err
}

// inspect reads the host's present state.
func (in *installation) inspect(ctx context.Context) (err error) {
	if !in.exists("/run/systemd/system") {
		return cluster.Conflict("install", "cannot install the service").Because("this host does not run systemd").
			WithHint("have your init system run: paas server --data " + DataDir + "\nor try it locally: paas up")
	}
	text, readErr := in.read(SettingsPath)
	if in.unit, err = in.read(UnitPath); errors.Join(err, readErr) != nil {
		return errors.Join(err, readErr)
	}
	if err := checkUnit(in.unit); err != nil {
		return err
	}
	in.old = settings(text)
	in.node, err = identity.LoadNode(in.path(in.old.dataDir() + "/node"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if in.unit != "" {
		state, _ := in.Run(ctx, systemctl("is-active", "paas")...) // fails unless it is "active"
		in.active = slices.Contains([]string{"active", "activating"}, strings.TrimSpace(state))
		// The file may have been replaced since the process started. A missing or broken one has the zero value.
		if in.previous, err = in.Inspect(ctx, in.runningBinary(ctx)); err != nil {
			in.previous, _ = in.Inspect(ctx, in.path(binaryOf(in.unit)))
		}
	}
	in.binary = BinaryPath
	if in.Self.Packaged {
		in.binary = in.Self.Path
		return nil
	}
	in.copiesBinary, err = differ(in.Self.Path, in.path(BinaryPath))
	return err
}

// differ reports whether the file b is absent or has other content than a.
func differ(a, b string) (bool, error) {
	x, err := digest(a)
	if err != nil {
		return false, err
	}
	y, err := digest(b)
	return err != nil || x != y, nil
}

// chooseSettings applies the request to the present settings, and adds the defaults of a new node.
func (in *installation) chooseSettings() (err error) {
	r := in.request
	if in.next, err = r.apply(in.old); err != nil {
		return err
	}
	if r.Restore != nil && in.next.role() != "server" {
		in.next = in.next.withVariable("PAAS_MODE", "server")
	}
	if in.node != nil && in.node.Role.String() != in.next.role() { // the settings were lost, but not the data
		in.next = in.next.withVariable("PAAS_MODE", in.node.Role.String())
	}
	if in.node == nil && r.JoinToken != "" {
		j, err := identity.ParseJoinString(r.JoinToken)
		if err != nil {
			return err
		}
		in.join = &j
	}
	if in.node == nil && r.Join != "" && in.join == nil && !r.DryRun {
		return cluster.Invalid("join", "no join token for this host").WithHint("create one: paas join create")
	}
	if in.node == nil || r.Restore != nil && in.old == "" { // an earlier run may have failed after the restore
		if err := in.addDefaults(); err != nil {
			return err
		}
	} else if r.PublicGiven {
		if err := in.addPublicName(); err != nil {
			return err
		}
	}
	in.next = cmp.Or(in.next, "PAAS_FLAGS=\n")
	return in.CheckFlags(in.next.role(), in.next.flags())
}

// plan returns the steps that the host needs.
func (in *installation) plan(ctx context.Context) ([]step, error) {
	var ports []string // ports that the administrator has closed since an earlier run stay closed
	for _, f := range in.newPorts() {
		if !OnLoopback(f.Value) && (in.unit == "" || !slices.Contains(in.old.addresses(), f)) {
			ports = append(ports, port(f.Value)+"/tcp")
		}
	}
	if in.next.get("http3") == "true" && (in.unit == "" || in.old.get("http3") != "true") {
		ports = append(ports, port(cmp.Or(in.next.get("https"), ":443"))+"/udp")
	}
	steps, err := in.firewallSteps(ctx, ports)
	if err != nil {
		return nil, err
	}
	if err := in.checkReachable(ctx, steps); err != nil {
		return nil, err
	}
	if in.join != nil {
		steps = append(steps, step{text: "check that the cluster can reach this host", do: in.checkJoin})
	}
	dependencies, err := in.dependencySteps(ctx)
	if err != nil {
		return nil, err
	}
	files := append(in.restoreSteps(), in.fileSteps()...)
	steps = slices.Concat(steps, dependencies, files)
	if _, disabled := in.Run(ctx, systemctl("is-enabled", "paas")...); in.unit == "" || disabled != nil {
		steps = append(steps, step{text: "enable the service", do: in.command(systemctl("enable", "paas")),
			undo: in.command(systemctl("disable", "paas"))})
	}
	if files != nil || !in.active || !in.runsBinary(ctx) {
		steps = append(steps, in.startStep())
	}
	return steps, nil
}

func (in *installation) checkJoin(ctx context.Context) error {
	role := identity.RoleServer
	if in.next.role() == "agent" {
		role = identity.RoleAgent
	}
	return in.CheckJoin(ctx, *in.join, role, net.JoinHostPort(in.next.get("advertise"), port(in.next.addresses()[0].Value)))
}

// runningBinary returns a path of the file that the service's process runs.
func (in *installation) runningBinary(ctx context.Context) string {
	pid, _ := in.Run(ctx, systemctl("show", "--property=MainPID", "--value", "paas")...) // without a PID the path is absent
	return in.path("/proc/" + strings.TrimSpace(pid) + "/exe")
}

// runsBinary reports whether the service's process runs the installed file. It does not after a package upgrade.
func (in *installation) runsBinary(ctx context.Context) bool {
	running, errRunning := os.Stat(in.runningBinary(ctx))
	installed, err := os.Stat(in.path(in.binary))
	return errors.Join(errRunning, err) == nil && os.SameFile(running, installed)
}

// describeNode asks the running node about itself, to test its host, and for a login if the client needs one.
func (in *installation) describeNode(ctx context.Context) (*Node, error) {
	query := ConsoleQuery{Check: in.request.Checks(CheckContainers)}
	if query.Check {
		in.Notef("  test a container and its network …\n")
	}
	n, err := in.Console(ctx, in.path(in.next.dataDir()), query)
	if err != nil || n.CA == "" || in.request.Join != "" || in.request.NoLogin {
		return n, err
	}
	if fingerprint, err := identity.Fingerprint(n.CA); err != nil || slices.Contains(in.request.LoggedIn, fingerprint) {
		return n, err
	}
	login, err := in.Console(ctx, in.path(in.next.dataDir()), ConsoleQuery{Login: true})
	if err != nil {
		return nil, err
	}
	n.Token = login.Token
	return n, nil
}
