package cluster

import (
	"strings"
	"testing"
)

func TestMountPaths(t *testing.T) {
	for _, p := range []string{"/data", "/var/lib/postgresql/data", "/usr/share/elasticsearch/data", "/app/.cache", "/etcetera", "/home", "/root/-x", "/..data",
		"/etc/gitea", "/etc/nginx/conf.d", "/run/postgresql", "/var/run/x", "/usr/local/etc/x", "/usr/src/app", "/lib/x", "/tmp"} {
		if err := ValidateMountPath(p); err != nil {
			t.Errorf("%s: %v", p, err)
		}
	}
	for _, p := range []string{"", "/", "data", "./data", "/data/", "/a//b", "/a/../b", "/..", "/.", "/a/.", "//", "/a b", "/a:ro", "/a,readonly", "/a\x00b", "/a\nb",
		"/\u0430", "/proc", "/proc/1", "/sys/fs", "/dev/shm", "/etc", "/etc/hosts", "/etc/passwd", "/run", "/var/run", "/bin", "/lib", "/usr/bin/x", "/usr", "/usr/bin", "/usr/local",
		"/var", "/var/lib", "/" + strings.Repeat("a", 255), `/a\b`, "/$HOME", "/*"} {
		if err := ValidateMountPath(p); KindOf(err) != KindInvalid {
			t.Errorf("%q: %v, want it refused", p, err)
		}
	}
}

func FuzzMountPath(f *testing.F) {
	f.Add("/data")
	f.Add("/a/../proc")
	f.Fuzz(func(t *testing.T, p string) {
		if ValidateMountPath(p) != nil {
			return
		}
		for _, part := range strings.Split(p, "/") {
			if part == "." || part == ".." {
				t.Fatalf("%q was taken", p)
			}
		}
		for _, closed := range []string{"/proc", "/sys", "/dev", "/bin"} {
			if !strings.HasPrefix(p, "/") || p == closed || strings.HasPrefix(p, closed+"/") || strings.ContainsAny(p, ":,\x00\n ") {
				t.Fatalf("%q was taken", p)
			}
		}
	})
}

func TestWithinPath(t *testing.T) {
	for p, want := range map[string]bool{"/data": true, "/data/more": true, "/database": false, "/": false} {
		if got := WithinPath(p, "/data"); got != want {
			t.Errorf("WithinPath(%q, /data) = %v", p, got)
		}
	}
}
