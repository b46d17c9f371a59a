package doctor

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"paas/api"
	"paas/cli/clitest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/host"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

func TestDoctorNamesMissingKernelFeatures(t *testing.T) {
	all := kernelFacts{Overlay: true, CgroupMemory: true, CgroupPIDs: true, Nftables: true, Bridge: true, Seccomp: true}
	for says, lacks := range map[string]func(*kernelFacts){
		"supports all required container features": func(*kernelFacts) {},
		"modprobe overlay":                         func(f *kernelFacts) { f.Overlay = false },
		"cgroup_enable=memory":                     func(f *kernelFacts) { f.CgroupMemory = false },
		"CONFIG_CGROUP_PIDS":                       func(f *kernelFacts) { f.CgroupPIDs = false },
		"modprobe nf_tables":                       func(f *kernelFacts) { f.Nftables = false },
		"modprobe br_netfilter":                    func(f *kernelFacts) { f.Bridge = false },
		"CONFIG_SECCOMP_FILTER":                    func(f *kernelFacts) { f.Seccomp = false },
	} {
		f := all
		lacks(&f)
		got := judgeKernel(f)
		if len(got) != 1 || !strings.Contains(got[0].Text+got[0].Hint, says) || (f == all) != (got[0].State == "ok") {
			t.Errorf("%+v: %+v, want %q", f, got, says)
		}
	}
	root := t.TempDir()
	if got := readKernel(root); got != (kernelFacts{}) {
		t.Errorf("an empty root has %+v", got)
	}
	fixture.AddFile(t, root, "proc/filesystems", "nodev\tsysfs\nnodev\toverlay\n")
	fixture.AddFile(t, root, "proc/cgroups",
		"#subsys_name\thierarchy\tnum_cgroups\tenabled\nmemory\t0\t70\t1\npids\t0\t70\t1\n")
	fixture.AddFile(t, root, "proc/sys/kernel/seccomp/actions_avail", "kill_process allow\n")
	fixture.AddFile(t, root, "proc/sys/kernel/osrelease", "6.1.0\n")
	fixture.AddFile(t, root, "lib/modules/6.1.0/modules.dep",
		"kernel/net/netfilter/nf_tables.ko.xz: x\nkernel/net/bridge/br_netfilter.ko: x\n")
	if got := readKernel(root); got != all {
		t.Errorf("got %+v", got)
	}
	builtIn := t.TempDir()
	fixture.AddFile(t, builtIn, "proc/kallsyms",
		"ffffffff81242638 t nft_obj_init.cold\nffffffff8124266c t nf_tables_newtable\n")
	if got := readKernel(builtIn); got != (kernelFacts{Nftables: true}) {
		t.Errorf("a kernel without modules has %+v", got)
	}
}

func TestDoctorNamesWhoHasAPort(t *testing.T) {
	root := t.TempDir()
	fixture.AddFile(t, root, "proc/net/tcp", "  sl  local_address rem_address   st\n"+
		"   0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4711 1 x\n"+
		"   1: 0100007F:20FB 0100007F:1F90 01 00000000:00000000 00:00000000 00000000     0        0 4712 1 x\n")
	fixture.AddFile(t, root, "proc/812/comm", "nginx\n")
	if err := os.Mkdir(filepath.Join(root, "proc/812/fd"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("socket:[4711]", filepath.Join(root, "proc/812/fd/3")); err != nil {
		t.Fatal(err)
	}
	if got := host.PortOwner(root, 8080); got != "nginx (pid 812)" {
		t.Errorf("8080: %q", got)
	}
	if got := host.PortOwner(root, 8443); got != "" { // a connection is no listener
		t.Errorf("8443: %q", got)
	}
	l := fixture.Listen(t)
	if got := host.PortOwner("/", l.Addr().(*net.TCPAddr).Port); !strings.Contains(got, "(pid ") {
		t.Errorf("our own port: %q", got)
	}
	if f := portFinding(portFacts{Flag: "http", Addr: "127.0.0.1:8080", Owner: "nginx (pid 812)"}); f.State != "warning" ||
		!strings.Contains(f.Text+f.Hint, "by nginx (pid 812)") {
		t.Errorf("%+v", f)
	}
}

func TestDoctorComparesNamesWithRouters(t *testing.T) {
	router, other := netip.MustParseAddr("192.0.2.10"), netip.MustParseAddr("198.51.100.7")
	for _, c := range []struct {
		found []netip.Addr
		err   error
		state string
		says  string
	}{
		{[]netip.Addr{router}, nil, "ok", "points to a router"},
		{[]netip.Addr{other, router}, nil, "warning", "remove the records for shop.example.com that point to 198.51.100.7"},
		{[]netip.Addr{netip.MustParseAddr("::ffff:192.0.2.10")}, nil, "ok", "points to a router"},
		{[]netip.Addr{other}, nil, "warning", "point it to 192.0.2.10"},
		{nil, &net.DNSError{Err: "no such host", Name: "a"}, "broken", "that points to 192.0.2.10"},
		{nil, errors.New("timeout"), "broken", "timeout"},
	} {
		f := checkDomain("shop.example.com", "shop.example.com", c.found, c.err, []netip.Addr{router}, []netip.Addr{router})
		if f.State != c.state || !strings.Contains(f.Text+" "+f.Hint, c.says) {
			t.Errorf("%v %v: %+v, want %s, %q", c.found, c.err, f, c.state, c.says)
		}
	}
	if f := checkDomain("blog.apps.example.com", "*.apps.example.com", nil, nil, nil,
		[]netip.Addr{router}); !strings.Contains(f.Hint, "record for *.apps.example.com that points to 192.0.2.10") {
		t.Errorf("%+v", f)
	}
}

func TestDoctorNamesTheAddressThatBelongsIntoDNS(t *testing.T) {
	list := func(words string) (out []netip.Addr) {
		for _, w := range strings.Fields(words) {
			out = append(out, netip.MustParseAddr(w))
		}
		return out
	}
	for _, c := range []struct{ routers, reached, want string }{
		{"192.0.2.10 10.0.0.2", "198.51.100.7", "192.0.2.10"},
		{"10.0.0.2 10.0.0.3", "198.51.100.7", "198.51.100.7"},
		{"10.0.0.2 127.0.0.1", "10.0.0.9", "10.0.0.2"}, // a network of its own, with its own DNS
		{"127.0.0.1", "2001:db8::1", "2001:db8::1"},
		{"127.0.0.1", "127.0.0.1", ""}, {"", "", ""},
	} {
		if got := entriesOf(list(c.routers), list(c.reached)); !slices.Equal(got, list(c.want)) {
			t.Errorf("routers %q, reached at %q: %v, want %q", c.routers, c.reached, got, c.want)
		}
	}
}

func TestDoctorUsesTheDataDirectoryOfTheContext(t *testing.T) {
	top := t.TempDir()
	for k, v := range map[string]string{"HOME": top, "XDG_DATA_HOME": "", "PAAS_HOME": filepath.Join(top, "home"),
		"PAAS_CONTEXT": ""} {
		t.Setenv(k, v)
	}
	files, clone := command.Settings{Dir: filepath.Join(top, "home")}, clitest.DataDir(t, filepath.Join(top, "clone"))
	if err := files.Put(&command.Target{Name: "dev", Server: "https://127.0.0.1:1", Data: clone},
		command.MakeCurrent); err != nil {
		t.Fatal(err)
	}
	p := &command.Program{Root: (&command.Verb{Verbs: []*command.Verb{Verb()}}).Adopt(), Env: os.Getenv,
		Out: display.NewOutput(io.Discard, io.Discard, os.Getenv)}
	a, err := command.Arrange(p.Root, []string{"doctor"})
	if err != nil {
		t.Fatal(err)
	}
	in, err := p.InvocationOf(a)
	if err != nil {
		t.Fatal(err)
	}
	if dir, err := stateDir(in); err != nil || dir != clone {
		t.Errorf("the doctor looks at %s, %v", dir, err)
	}
}

func TestLowDisksAreShown(t *testing.T) {
	gb := int64(1 << 30)
	full := cluster.Space{Path: "/var/lib/docker", TotalBytes: 100 * gb, FreeBytes: 5 * gb, Level: cluster.SpaceFull}
	if f := checkLowSpace(api.NodeSpace{Node: "one", Space: full}); f.State != "broken" ||
		!strings.Contains(f.Text, "node one at /var/lib/docker is 95% full (5.0 of 100.0 GiB free)") ||
		!strings.Contains(f.Hint, "paas nodes disk --free") {
		t.Errorf("full: got %+v", f)
	}
	tight := full
	tight.FreeBytes, tight.Level = 15*gb, cluster.SpaceTight
	if f := checkLowSpace(api.NodeSpace{Node: "one", Space: tight}); f.State != "warning" ||
		!strings.Contains(f.Text, "85% full") {
		t.Errorf("tight: got %+v", f)
	}
}

func TestDoctorReportsCrashes(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for _, c := range []struct {
		name, state, text string
		o                 cluster.Observation
	}{
		{"well", "", "", cluster.Observation{State: cluster.AllocationHealthy, StartedAt: now.Add(-time.Hour)}},
		{"ended once", "warning", "blog: web.1 exited with code 3, restarted 12m ago",
			cluster.Observation{State: cluster.AllocationHealthy, Restarts: 1, ExitCode: 3,
				StartedAt: now.Add(-12 * time.Minute)}},
		{"in a loop", "broken", "blog: web.1 keeps crashing: it has exited 4 times, most recently with exit code 3",
			cluster.Observation{State: cluster.AllocationBackoff, Restarts: 4, ExitCode: 3, StartedAt: now.Add(-time.Minute)}},
	} {
		list := &api.ProcessList{App: "blog",
			Allocations: []api.AllocationInfo{{Instance: "web.1",
				Allocation: cluster.Allocation{Desired: cluster.DesiredRun, Observed: c.o}}}}
		var want []display.Finding
		if c.state != "" {
			want = []display.Finding{{Check: "replicas", State: c.state, Text: c.text,
				Hint: "check the logs: paas logs -a blog"}}
		}
		if d := cmp.Diff(want, checkReplicas(list, now)); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
	}
}

func TestDataWithOneCopyIsListedWithItsRemedy(t *testing.T) {
	data := cluster.Volume{App: "blog", Name: "data"}
	found := checkCopies([]api.VolumeInfo{{Volume: data}, {Volume: data, SingleCopy: api.NoBackups},
		{Volume: data, SingleCopy: api.BackupsOff}, {Volume: data, Service: true, SingleCopy: api.LocalBackups}})
	want := []string{"paas backup storage set", "paas volumes backup data -a blog --schedule on", "paas backup storage set"}
	if len(found) != len(want) {
		t.Fatalf("got %+v", found)
	}
	for i, f := range found {
		if f.State != "warning" || !strings.Contains(f.Text, "blog") || !strings.Contains(f.Hint, want[i]) {
			t.Errorf("got %+v, want the hint %q", f, want[i])
		}
	}
}

func TestAlertsOfBackupsAreFindings(t *testing.T) {
	got := checkBackupAlerts([]cluster.Alert{{Rule: "node-down"},
		{Rule: "data-backup-unreadable", Summary: "it failed", Labels: map[string]string{"app": "blog"}}})
	want := []display.Finding{display.Warning("backups", "see the reason: paas volumes backups -a blog", "it failed")}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
