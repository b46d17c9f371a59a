//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const minioSecret = "secret-of-the-test"

// startMinIOOutside runs MinIO on host 0, and returns the URL of its bucket.
func (f *fleet) startMinIOOutside() string {
	const address = "10.77.0.254:7070"
	program, err := exec.Command("../../scripts/host", "minio").Output()
	if err != nil {
		f.t.Fatalf("scripts/host minio: %v", err)
	}
	dir := f.t.TempDir()
	cmd := f.command(f.t.Context(), "env", "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_ROOT_USER=tester", "MINIO_ROOT_PASSWORD="+minioSecret,
		strings.TrimSpace(string(program)), "server", "--address", address, dir)
	if err = os.Mkdir(filepath.Join(dir, "backups"), 0o755); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { _ = cmd.Wait() })
	f.await("MinIO is ready", time.Minute, func() string {
		_, errs, _ := f.shell(dir, "curl -fsS --noproxy '*' http://"+address+"/minio/health/cluster")
		return errs
	})
	return "http://" + address + "/backups"
}

// deployShop builds an app that serves the files of its volume, and links it to db.
func (h *host) deployShop() {
	dir := h.t.TempDir()
	h.write(dir, "Dockerfile", "FROM busybox\nRUN echo built >/built\n")
	h.write(dir, "Procfile", "web: mkdir -p /data; exec httpd -f -p $PORT -h /data\nworker: sleep 1d\n")
	h.must(dir, "apps", "create", "shop")
	h.must(dir, "link", "shop", "db")
	h.must(dir, "deploy", ".", "-a", "shop")
	h.must(dir, "volumes", "create", "data", "-a", "shop")
	h.must(dir, "volumes", "attach", "data", "/data", "-a", "shop")
	h.prints("WRITTEN", "exec", "-a", "shop", "web", "--", "sh", "-c",
		"grep -q ' /data ' /proc/mounts && cat /built >/data/index.html && echo written | tr a-z A-Z")
	h.must(dir, "volumes", "backup", "data", "--schedule", "on", "-a", "shop")
	h.must(dir, "volumes", "backup", "data", "-a", "shop")
}

// stateBackedUp waits until the bucket has a backup of the state that is newer than this call.
func (h *host) stateBackedUp(bucket []string) {
	h.t.Helper()
	began := time.Now()
	h.must(h.home, "apps", "create", "marker-"+began.Format("150405"))
	h.await("the state is backed up", 2*time.Minute, func() string {
		var all []struct{ At time.Time }
		h.into(&all, h.home, slices.Concat([]string{"backup", "list", "--json"}, bucket)...)
		if all[len(all)-1].At.Before(began) {
			return "the newest backup is of " + all[len(all)-1].At.String()
		}
		return ""
	})
}

// setBucket sets the backup storage, and returns the arguments with which paas backup reads it.
func (h *host) setBucket(url, secret string) []string {
	h.must(h.home, "backup", "storage", "set", url, "--key-id", "tester", "--secret", secret)
	h.write(h.home, "key", h.must(h.home, "backup", "storage", "key"))
	return []string{url, "--key-id", "tester", "--secret", secret, "--passphrase-file", filepath.Join(h.home, "key")}
}

// restoreOnSpare restores the cluster on the spare host, and logs in there. It returns the flags of that server.
func (f *fleet) restoreOnSpare(bucket []string) []string {
	f.spare.role, f.members = "server", append(f.members, f.spare)
	restore := slices.Concat([]string{"--wait-for-hosts", "5s", "--restore"}, bucket)
	f.spare.start(restore...)
	var login []string
	f.await("the server prints a login", 2*time.Minute, func() string {
		if login = regexp.MustCompile(`paas (login .*)`).FindStringSubmatch(f.spare.said()); login == nil {
			return "it has printed: " + f.spare.said()
		}
		return ""
	})
	f.must(f.home, append(strings.Fields(login[1]), "--name", "restored")...)
	return restore
}
