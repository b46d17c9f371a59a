package install

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"paas/agent/hostfirewall"
	"paas/agent/upgrade"
	"paas/api"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/host"
	"paas/cli/service"
	"paas/cluster"
	"paas/identity/release/version"
)

// local is the host that this program runs on.
type local struct{ in *command.Invocation }

func openLocal(in *command.Invocation) (target, error) {
	if os.Geteuid() != 0 {
		exe, _ := os.Executable() // sudo does not search ~/.local/bin
		return nil, cluster.Invalid("install", "paas %s needs root on this host", in.Verb.Name).
			WithHint("run it as root: sudo " + cmp.Or(exe, "paas") + " " + in.Verb.Name +
				"\nor name another host: paas " + in.Verb.Name + " USER@HOST")
	}
	return local{in}, nil
}

func (local) name() string                             { return "this host" }
func (local) locate(context.Context, *service.Request) {}
func (local) close()                                   {}

func (local) installed() bool { return service.Installed() }

func (l local) perform(ctx context.Context, r *service.Request, _ string) (*service.Result, error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	// A lost terminal must not end the process between two steps.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	h := &service.Host{
		Self: service.Binary{Path: exe, Version: l.in.Version, FeatureLevel: cluster.FeatureLevel, Packaged: upgrade.PackageOwned(exe)},
		Run:  service.Run, Console: service.AskConsole, Has: hasProgram, Inspect: inspect,
		CheckDocker: checkDocker, CheckPort: host.CheckFree, CheckJoin: api.CheckJoinAt, CheckFlags: host.CheckNodeFlags,
		Firewall: hostfirewall.Detect, FreeBytes: freeBytes, SourceAddress: sourceAddress, HasAddress: hasAddress, Lookup: lookup,
		Restore: func(ctx context.Context, dir string, from *service.Restore) error {
			return host.Restore(ctx, l.in, dir, from)
		},
		Notef: l.in.Out.Notef, Warnf: l.in.Out.Warnf,
	}
	if r.Uninstall {
		return h.Uninstall(ctx, r)
	}
	if version.OutdatedGo(runtime.Version()) { // over SSH, the uploaded binary runs this
		h.Warnf("this paas was built with %s, which lacks security fixes; %s", runtime.Version(), version.RebuildHint)
	}
	return h.Install(ctx, r)
}

// serveHandoff carries out the request in dir, and writes the result there. Another paas shows it.
func serveHandoff(ctx context.Context, in *command.Invocation, dir string) error {
	var r service.Request
	data, err := os.ReadFile(filepath.Join(dir, requestFile))
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err != nil {
		return cluster.Invalid("install", "cannot read the request").Because("%v", rest.RootCause(err))
	}
	var result *service.Result
	t, err := openLocal(in)
	if err == nil {
		result, err = t.perform(ctx, &r, in.Version)
	}
	if err != nil {
		result = &service.Result{Error: display.AsError(err)}
	}
	// The directory is private, and its owner must be able to read the file.
	f, err := os.OpenFile(filepath.Join(dir, resultFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err == nil {
		_, err = f.WriteString("\n")
		err = errors.Join(err, f.Chmod(0o644), json.NewEncoder(f).Encode(result), f.Close())
	}
	if err != nil && result.Error != nil { // the disk may be the cause of both
		return result.Error
	}
	return err
}

func hasProgram(name string) bool {
	_, err := command.FindProgram(name)
	return err == nil
}

func inspect(ctx context.Context, path string) (service.Binary, error) {
	b, err := upgrade.Inspect(ctx, path)
	return service.Binary{Path: path, Version: b.Version, FeatureLevel: b.FeatureLevel}, err
}

func checkDocker(ctx context.Context) error {
	_, err := host.CheckEngine(ctx)
	return err
}

// freeBytes returns the free space at path, or at its nearest existing parent.
func freeBytes(path string) (int64, error) {
	var stat syscall.Statfs_t
	err := syscall.Statfs(path, &stat)
	if errors.Is(err, fs.ErrNotExist) && path != filepath.Dir(path) {
		return freeBytes(filepath.Dir(path))
	}
	return int64(stat.Bavail) * stat.Bsize, err
}

func sourceAddress(to string) (netip.Addr, error) {
	conn, err := net.Dial("udp", to) // sends nothing
	if err != nil {
		return netip.Addr{}, err
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(), nil
}

// hasAddress is true in doubt.
func hasAddress(ip netip.Addr) bool {
	all, err := net.InterfaceAddrs()
	return err != nil || ip.IsLoopback() || slices.ContainsFunc(all, func(a net.Addr) bool {
		p, err := netip.ParsePrefix(a.String())
		return err == nil && p.Addr() == ip
	})
}

func lookup(ctx context.Context, name string) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return net.DefaultResolver.LookupNetIP(ctx, "ip", name+".")
}
