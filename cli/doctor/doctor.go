package doctor

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/apps"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/routing"
	"paas/cli/service"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity/release/version"
)

// Verb returns the command "paas doctor".
func Verb() *command.Verb {
	return &command.Verb{Name: "doctor", Group: command.GroupOperate, Summary: "diagnose problems with this host, the cluster and the app",
		Run: doctor, Needs: command.NeedsNothing,
		Flags: append(command.ServerFlags(),
			&cli.StringFlag{Name: "data", Usage: "`DIR`: data directory on this host",
				DefaultText: "the one used by paas up or paas server"}),
		About: "Checks this host, the cluster, and the app in the current directory, without changing anything. The exit\n" +
			"code is 1 if any check fails.\n\n" +
			"For an operator, each node also starts a temporary container and tests its network, including links.\n" +
			"An owner also sees the production checklist, whose open items are warnings: paas help production",
		Examples: []string{"paas doctor", "paas doctor --json", "sudo paas doctor --data /var/lib/paas"}}
}

func doctor(ctx context.Context, in *command.Invocation) error {
	all, err := examine(ctx, in)
	if err != nil {
		return err
	}
	failures := 0
	for _, f := range all {
		if f.State == "broken" {
			failures++
		}
	}
	err = in.Print(all, func(o *display.Output) {
		for _, f := range all {
			g := map[string]display.Glyph{"ok": display.Good, "warning": display.Warn, "broken": display.Bad}[f.State]
			mark := o.OutStyle.Mark(g)
			if g == display.Warn {
				mark = o.OutStyle.Yellow(string(g))
			}
			o.Printf("  %s %s\n", mark, format.OneLine(f.Text))
			if f.Hint != "" {
				o.Printf("      %s\n", strings.ReplaceAll(f.Hint, "\n", "\n      "))
			}
		}
	})
	if err == nil && failures > 0 {
		return display.ExitStatus(display.ExitFailed)
	}
	return err
}

// examine looks at this host first, then at the cluster that is chosen.
func examine(ctx context.Context, in *command.Invocation) ([]display.Finding, error) {
	dir, err := stateDir(in)
	if err != nil {
		return nil, err
	}
	all := append(checkHost(ctx, dir), judgeToolchain("this paas", runtime.Version())...)
	clock := readClock("/", time.Now())
	certs := readNodeCertificate(dir)
	t, f := checkContext(in)
	if t != nil && !in.IsSet("data") && !command.IsDataDir(dir) { // a client of another host's cluster runs no containers
		all = slices.DeleteFunc(all, func(f display.Finding) bool {
			return f.State == "broken" && (f.Check == "docker" || f.Check == "kernel")
		})
	}
	all = append(all, f)
	reached := false
	if t != nil {
		all = append(all, in.CheckGitTrust(t))
		var found []display.Finding
		found, reached = checkServer(ctx, in, t, &clock, &certs)
		all = append(all, found...)
	}
	if !reached {
		all = append(all, checkLocalStart(ctx, dir)...)
		all = append(all, checkLocalNode(ctx, dir)...)
	}
	all = append(all, judgeClock(clock))
	return append(all, judgeCertificates(certs, clock.Now)...), nil
}

// stateDir returns --data, else the data directory of the context's cluster if it is local, else the default. It
// returns service.DataDir if only that holds a state.
func stateDir(in *command.Invocation) (string, error) {
	if !in.IsSet("data") {
		if t, err := in.FindTarget(); err == nil && t.Data != "" && command.IsDataDir(t.Data) {
			return t.Data, nil
		}
	}
	dir, err := in.DataDir()
	if err == nil && !in.IsSet("data") && !command.IsDataDir(dir) && command.IsDataDir(service.DataDir) {
		return service.DataDir, nil
	}
	return dir, err
}

func checkContext(in *command.Invocation) (*command.Target, display.Finding) {
	t, err := in.FindTarget()
	if cluster.KindOf(err) == cluster.KindUnauthenticated && service.Installed() {
		return nil, display.Warning("context", "check the cluster from your own machine, or log in here: paas login URL",
			"not logged in, so only this host is checked")
	}
	if cluster.KindOf(err) == cluster.KindUnauthenticated {
		return nil, display.Warning("context", display.AsError(err).Hint, "no cluster selected yet")
	}
	if err != nil {
		return nil, display.Broken("context", err)
	}
	return t, display.Fine("context", "context %s is %s", t.Label(), t.Server)
}

// checkServer checks the selected server's status, and whether one of its apps responds. Its clock and certificates
// have their own checks.
func checkServer(ctx context.Context, in *command.Invocation, t *command.Target, clock *clockFacts,
	certs *[]routing.CertFacts) (out []display.Finding, reached bool) {
	c, err := t.Client(in.Version)
	if err != nil {
		return []display.Finding{display.Broken("server", err)}, false
	}
	if shown, err := probeServer(ctx, t.Server); err == nil {
		clock.Server, clock.Took = shown.clock, shown.took
		*certs = append(*certs, shown.cert)
	}
	began := time.Now()
	s, err := c.Status(ctx)
	if err != nil {
		return []display.Finding{display.Broken("server", in.Explain(t, err))}, false
	}
	out = []display.Finding{display.Fine("server", "server %s responds in %s, leader %s, %d of %d nodes up", s.Version,
		format.Elapsed(time.Since(began)), s.Leader, s.NodesUp, s.Nodes)}
	if s.Version != in.Version {
		out = append(out, display.Warning("version", "install the same version on both",
			"the CLI is %s, the server is %s", in.Version, s.Version))
	}
	out = append(out, judgeToolchain("the server", s.GoVersion)...)
	for _, flag := range s.DifferingFlags {
		out = append(out, display.Warning("flags", "give all servers the same value; see: paas help settings",
			"the servers differ in %s, so builds or upgrades depend on which one leads", flag))
	}
	if s.NodesUp < s.Nodes {
		out = append(out, display.Warning("nodes", "list nodes: paas nodes", "%s %s down",
			format.Count(s.Nodes-s.NodesUp, "node"), display.IsAre(s.Nodes-s.NodesUp)))
	}
	volumes, err := c.Volumes(ctx, "")
	if err == nil { // else the token may see none
		out = append(out, apps.CheckVolumes(volumes)...)
		out = append(out, checkCopies(volumes)...)
	}
	if list, err := c.Alerts(ctx); err == nil { // else the token may see none
		out = append(out, checkBackupAlerts(list.Alerts)...)
	}
	for _, low := range s.LowSpace {
		out = append(out, checkLowSpace(low))
	}
	if list, err := c.Events(ctx, "", 1); err == nil && len(list) > 0 {
		clock.Newest = list[len(list)-1].At
	}
	if list, err := c.Certificates(ctx); err == nil { // else the token may see none
		for _, u := range list {
			*certs = append(*certs, routing.UploadedFacts(u))
		}
	}
	out = slices.Concat(out, checkNodes(ctx, c, s), checkEntry(s.Entry))
	hosts, found := checkDomains(ctx, c, s, t.Server)
	out = append(out, checkApps(ctx, in, t, c, s)...)
	out = append(out, found...)
	*certs = append(*certs, probeHosts(ctx, hosts, s.HTTPSPort)...)
	if s.Domain == "localhost" {
		out = append(out, checkNames(ctx, s.HTTPSPort))
	}
	return append(out, checkProduction(ctx, c, s.Domain, volumes)...), true
}

// judgeToolchain warns about a binary that an outdated Go has built.
func judgeToolchain(binary, goVersion string) []display.Finding {
	if !version.OutdatedGo(goVersion) {
		return nil
	}
	return []display.Finding{display.Warning("toolchain", version.RebuildHint,
		"%s was built with %s, which lacks security fixes", binary, goVersion)}
}

// checkCopies lists the data that only one node has.
func checkCopies(all []api.VolumeInfo) (out []display.Finding) {
	for _, v := range all {
		hint := "back up all databases and volumes to a bucket: paas backup storage set https://HOST/BUCKET --key-id ID"
		switch {
		case v.SingleCopy == "":
			continue
		case v.SingleCopy != api.LocalBackups && v.Service:
			hint = fmt.Sprintf("turn backups on: paas databases backup %s --schedule on", v.App)
		case v.SingleCopy == api.BackupsOff:
			hint = fmt.Sprintf("turn backups on: paas volumes backup %s -a %s --schedule on", v.Name, v.App)
		}
		out = append(out, display.Warning("backups", hint, "%s", v.SingleCopyText()))
	}
	return out
}

// checkBackupAlerts lists the backups that are failing, late or damaged.
func checkBackupAlerts(firing []cluster.Alert) (out []display.Finding) {
	for _, a := range firing {
		hint := "see the reason: paas backup storage show"
		if strings.HasPrefix(string(a.Rule), "data-backup-") {
			hint = "see the reason: paas volumes backups -a " + a.Labels["app"]
		} else if a.Rule != "backup-failed" {
			continue
		}
		out = append(out, display.Warning("backups", hint, "%s", a.Summary))
	}
	return out
}

// checkLowSpace reports file systems that are low on space or full.
func checkLowSpace(low api.NodeSpace) display.Finding {
	do := cluster.FreeSpace().String() + " " + low.Node
	text := fmt.Sprintf("the disk of node %s at %s is %s", low.Node, low.Path, low.Space)
	if low.Level == cluster.SpaceFull {
		return display.Broken("disk", cluster.Errorf(cluster.KindUnavailable, "disk", "%s", text).
			Because("builds are paused until space is freed").WithHint(do))
	}
	return display.Warning("disk", do, "%s; builds stop at 90%%", text)
}

// checkNames looks how this host's resolver sees names below localhost, where the
// apps are, at port.
func checkNames(ctx context.Context, port int) display.Finding {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	const name = "app.localhost"
	addrs, err := net.DefaultResolver.LookupHost(ctx, name)
	if err == nil && len(addrs) > 0 && net.ParseIP(addrs[0]).IsLoopback() {
		return display.Fine("names", "%s resolves to this host", name)
	}
	return display.Warning("names",
		"browsers and recent curl versions resolve it themselves; older curl needs --resolve APP.localhost:"+strconv.Itoa(port)+
			":127.0.0.1,\nand other programs need libnss-myhostname", "the system resolver cannot resolve %s", name)
}
