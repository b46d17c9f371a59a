package cluster

import (
	"path"
	"strings"
	"testing"
)

func TestContainerOptionsGiveNoAccessToTheHost(t *testing.T) {
	ok := &Container{User: "1000:www-data", Groups: []string{"44"}, WorkingDir: "/srv/my app", ShmBytes: 1 << 30, Pids: 4096,
		OpenFiles: 262144, StopSignal: "SIGRTMIN+3", Hostname: "mail.example.com", FirstRestarts: 3,
		Tmpfs:      []Tmpfs{{Path: "/run"}, {Path: "/tmp", SizeBytes: 1 << 20}, {Path: "/var/run/postgresql"}},
		ExtraHosts: []string{"db_1=10.0.0.7", "self=::1"}, Capabilities: []string{"SYS_CHROOT", "CHOWN"}}
	if err := ok.Validate(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []Container{
		{User: "a:b:c"}, {User: ":1"}, {User: "-1"}, {Groups: []string{""}}, {WorkingDir: "app"}, {WorkingDir: "/a\nb"},
		{ShmBytes: -1}, {Pids: -1}, {Pids: MaxPids + 1}, {OpenFiles: MaxOpenFiles + 1}, {FirstRestarts: 11},
		{StopSignal: "SIGSTOP"}, {Hostname: "a b"}, {Hostname: strings.Repeat("a", 65)},
		{Capabilities: []string{"NET_RAW"}}, {Capabilities: []string{"MKNOD"}}, {Capabilities: []string{"ALL"}},
		{Tmpfs: []Tmpfs{{Path: "/proc"}}}, {Tmpfs: []Tmpfs{{Path: "/tmp:suid"}}}, {Tmpfs: []Tmpfs{{Path: "/a"}, {Path: "/a"}}},
		{ExtraHosts: []string{"h=host-gateway"}}, {ExtraHosts: []string{"h=169.254.0.1"}}, {ExtraHosts: []string{"h=::ffff:169.254.0.1"}},
		{ExtraHosts: []string{"h:10.0.0.1"}}, {ExtraHosts: []string{"a\nb=10.0.0.1"}}, {ExtraHosts: []string{"h=::1%\nx"}},
	} {
		err := ValidateProcesses(map[ProcessType]Process{"main": {MemoryBytes: DefaultMemoryBytes, Container: &c}})
		if KindOf(err) != KindInvalid {
			t.Errorf("%+v: %v, want it refused", c, err)
		}
	}
}

func TestChecksByCommandAndImageNeedNoPort(t *testing.T) {
	for _, c := range []struct {
		check Check
		valid bool
	}{
		{Check{Kind: CheckCommand, Command: []string{"true"}}, true},
		{Check{Kind: CheckImage}, true},
		{Check{Kind: CheckCommand}, false},
		{Check{Kind: CheckCommand, Command: []string{"a\x00"}}, false},
		{Check{Kind: CheckImage, Command: []string{"true"}}, false},
		{Check{Kind: CheckTCP}, false},
	} {
		err := ValidateProcesses(map[ProcessType]Process{"main": {MemoryBytes: DefaultMemoryBytes, Check: c.check}})
		if (err == nil) != c.valid {
			t.Errorf("%+v: %v", c.check, err)
		}
	}
}

func TestReleaseFilesAreChecked(t *testing.T) {
	file := func(p string, size int) ReleaseFile {
		return ReleaseFile{Path: p, Mode: 0o644, Content: Secret{Box: make([]byte, size+28)}}
	}
	if err := ValidateFiles([]ReleaseFile{file("/a b", 0), file("/run/secrets/x", MaxFileBytes), file("/usr/local/bin/x", 0)}); err != nil {
		t.Fatal(err)
	}
	for name, files := range map[string][]ReleaseFile{
		"twice":        {file("/a", 1), file("/a", 1)},
		"unsorted":     {file("/b", 1), file("/a", 1)},
		"below a file": {file("/a", 1), file("/a.b", 1), file("/a/b", 1)},
		"too large":    {file("/a", MaxFileBytes), file("/b", 1000)},
		"relative":     {file("a", 1)},
		"unclean":      {file("/a/../proc/x", 1)},
		"kernel":       {file("/dev/x", 1)},
		"hosts":        {file("/etc/hosts", 1)},
		"plain":        {{Path: "/a"}},
		"setuid":       {{Path: "/a", Mode: 0o4755, Content: Secret{Box: []byte("x")}}},
	} {
		if err := ValidateFiles(files); KindOf(err) != KindInvalid {
			t.Errorf("%s: %v, want them refused", name, err)
		}
	}
	r := Release{Files: []ReleaseFile{file("/a", 1)}, Processes: map[ProcessType]Process{"web": {Container: &Container{ReadOnly: true}}}}
	if r.ValidateFilePlacement() == nil {
		t.Error("a file in a read-only root directory was accepted")
	}
}

func TestConfigKeysMayHaveDotsAndDashesInside(t *testing.T) {
	for key, valid := range map[string]bool{"discovery.type": true, "a-b": true, "a": true, ".a": false, "a.": false, "-a": false,
		"PAAS_a.b": false, strings.Repeat("a", 128): true, strings.Repeat("a", 129): false} {
		if err := ValidateConfigKey(key); (err == nil) != valid {
			t.Errorf("%q: %v", key, err)
		}
	}
}

func TestOneOffCommandsInheritFromTheService(t *testing.T) {
	options := &Container{User: "1"}
	r := Release{Processes: map[ProcessType]Process{"a": {Container: &Container{}}, ProcessMain: {Container: options, Job: &Job{}}}}
	if p := r.MainProcess(); p.Container != options || p.Job != nil {
		t.Errorf("got %+v", p)
	}
	if p := (&Release{Processes: map[ProcessType]Process{"worker": {MemoryBytes: 1}}}).MainProcess(); p.MemoryBytes != 0 {
		t.Errorf("an ordinary worker gave %+v", p)
	}
}

func FuzzContainerText(f *testing.F) {
	f.Add("db=10.0.0.7")
	f.Add("/etc/a.conf")
	f.Fuzz(func(t *testing.T, s string) {
		if ValidateExtraHost(s) == nil && strings.ContainsAny(s, " \t\n#%\x00") {
			t.Fatalf("host %q was accepted", s)
		}
		if ValidateFilePath(s) == nil && (path.Clean("/"+s) != s || WithinPath(s, "/proc") || strings.ContainsAny(s, "\n\x00")) {
			t.Fatalf("file %q was accepted", s)
		}
	})
}
