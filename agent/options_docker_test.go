//go:build docker

package agent

import (
	"archive/tar"
	"bytes"
	"errors"
	"strings"
	"testing"

	"paas/agent/engine"
	"paas/agent/engine/enginetest"
	"paas/api/mesh"
	"paas/cluster"
)

// The health checks are the assertions: each replica becomes healthy only if its container is as requested.
func TestDockerAppliesOptionsFilesAndChecks(t *testing.T) {
	h := newHost(t)
	checked := func(id cluster.AllocationID, options cluster.Container, conditions ...string) mesh.Assignment {
		a := h.assignment(id, "")
		a.Process.Command = []string{"/bin/sh", "-c", "echo one; echo " + cluster.Reference("a.b") + "; exec sleep 600"}
		a.Env["a.b"], a.Process.Port, a.Process.Container = "dotted", 0, &options
		a.Process.Check = cluster.Check{Kind: cluster.CheckCommand, Boot: patience / 2, Command: []string{"sh", "-c",
			`is() { [ "$1" = "$2" ] || { echo "$1 is not $2"; exit 1; }; }; ` + strings.Join(conditions, "; ")}}
		for _, p := range []string{"/data/conf/app.ini", "/etc/app/deep/app.conf", "/run/secrets/key", "/tmp/seed"} {
			a.Files = append(a.Files, mesh.File{Path: p, Mode: 0o440, UID: 1000, GID: 7, Content: mesh.FileContent("x")})
		}
		a.Mounts = []cluster.Mount{{Volume: cluster.VolumeID("vol-" + id[2:]), Name: "data", Path: "/data", Fresh: true}}
		return a
	}
	files := `is "$(cat /data/conf/app.ini /etc/app/deep/app.conf /run/secrets/key /tmp/seed)" xxxx; ` +
		`is "$(stat -c '%a %u %g' /etc/app/deep/app.conf)" "440 1000 7"`
	locked := checked("a-1", cluster.Container{NoInit: true, User: "1000:1000", Groups: []string{"44"}, WorkingDir: "/etc",
		ShmBytes: 8 << 20, Tmpfs: []cluster.Tmpfs{{Path: "/run", SizeBytes: 1 << 20}, {Path: "/tmp"}}, OpenFiles: 777, Pids: 99,
		StopSignal: "SIGKILL", TTY: true, ReadOnly: true, Hostname: "box.test", ExtraHosts: []string{"db=127.0.0.7"}},
		files, `is "$(cat /proc/1/comm) $(id -u) $(id -G) $PWD $(ulimit -n)" "sleep 1000 1000 44 /etc 777"`,
		`is "$(hostname) $(hostname -f) $(grep -c '127.0.0.7.db' /etc/hosts)" "box box.test 1"`,
		`is "$(df -k /dev/shm /run | awk 'NR>1{printf $2 " "}')" "8192 1024 "`,
		`is "$(grep -c ' / [a-z]* ro' /proc/mounts)" 1`, `touch /data/mine /tmp/mine`)
	plain := checked("a-2", cluster.Container{Capabilities: []string{"SYS_CHROOT"}, StopSignal: "SIGKILL"},
		files, `is "$(cat /proc/1/comm) `+cluster.Reference("a.b")+`" "docker-init dotted"`, `grep -q a.b=dotted /proc/1/environ`, `chroot / true`)
	plain.Mounts = append(plain.Mounts, cluster.Mount{Volume: "vol-9", Name: "conf", Path: "/data/conf", Fresh: true})
	own := checked("a-3", cluster.Container{StopSignal: "SIGKILL"})
	own.Image = h.variant("HEALTHCHECK CMD echo broken; exit 1")
	own.Process.Check = cluster.Check{Kind: cluster.CheckImage, Boot: patience}
	h.begin(enginetest.SetOf(locked, plain, own))

	for _, id := range []cluster.AllocationID{"a-1", "a-2"} {
		o := h.awaitWhere(id, "a verdict", func(o cluster.Observation) bool { return o.State >= cluster.AllocationHealthy }).Observation
		if o.State != cluster.AllocationHealthy {
			t.Fatalf("%s: %s", id, o.Reason)
		}
		var lines []string
		err := h.d.Logs(t.Context(), o.ContainerID, engine.LogQuery{Tail: -1}, func(e engine.Entry) error {
			lines = append(lines, e.Text)
			return nil
		})
		if got := strings.Join(lines, ","); err != nil || got != "one,dotted" {
			t.Errorf("log of %s: %q, %v", id, got, err)
		}
	}
	h.awaitWhere("a-3", "the image's check", func(o cluster.Observation) bool { return strings.HasSuffix(o.Reason, "code 1: broken") })

	in, s := h.runRequest("sh", "-c", "id -u; cat /run/secrets/key"), newScreen()
	in.Assignment.Process.Container, in.Assignment.Files = locked.Process.Container, locked.Files
	code, err := h.calls.Run(t.Context(), in, s)
	if out, errs := s.text(); err != nil || code != 0 || out != "1000\nx" {
		t.Errorf("one-off command: code %d, %v: %q, %q", code, err, out, errs)
	}
}

// A bzip2 stream begins with "BZh".
func TestDockerTakesNoFileNameForACompressedArchive(t *testing.T) {
	h := newHost(t)
	a := h.assignment("a-1", "")
	a.Process.Command, a.Process.Port = []string{"sleep", "600"}, 0
	a.Process.Container = &cluster.Container{User: "1000", StopSignal: "SIGKILL"}
	a.Process.Check = cluster.Check{Kind: cluster.CheckCommand, Boot: patience / 2,
		Command: []string{"sh", "-c", "cp /BZh-file /BZh-volume && ! ls /pax_global_header"}}
	a.Files = []mesh.File{{Path: "/BZh-file", Mode: 0o444, Content: mesh.FileContent("x")}}
	a.Mounts = []cluster.Mount{{Volume: "vol-1", Name: "data", Path: "/BZh-volume", Fresh: true}}
	h.begin(enginetest.SetOf(a))
	o := h.awaitWhere("a-1", "a verdict", func(o cluster.Observation) bool { return o.State >= cluster.AllocationHealthy }).Observation
	if o.State != cluster.AllocationHealthy {
		t.Fatal(o.Reason)
	}
	for name, accepted := range map[string]bool{"BZh-notes.txt": true, "BZh/ü": true, strings.Repeat("d/", 1500) + "f": false} {
		var archive bytes.Buffer
		w := tar.NewWriter(&archive)
		if err := errors.Join(w.WriteHeader(&tar.Header{Name: name, Mode: 0o644}), w.Close()); err != nil {
			t.Fatal(err)
		}
		err := h.d.CopyIn(t.Context(), o.ContainerID, "/tmp/", &archive)
		if err == nil {
			err = h.d.CopyOut(t.Context(), o.ContainerID, "/tmp/"+name, &archive)
		}
		if (err == nil) != accepted || !accepted && !strings.Contains(err.Error(), "directories deep") {
			t.Errorf("%.20s: %v", name, err)
		}
	}
}
