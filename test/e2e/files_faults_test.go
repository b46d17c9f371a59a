//go:build e2e && faults

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"

	"paas/identity"
	"paas/internal/testutil/browser"
)

// mustShell runs a line in the home directory, and returns all of its output.
func (h *host) mustShell(line string) string {
	h.t.Helper()
	out, said, code := h.shell(h.home, line)
	if code != 0 {
		h.t.Fatalf("%s: exit %d\n%s%s", line, code, out, said)
	}
	return out + said
}

// buildFileServer builds an image that serves /data as a user other than root. Only the test's engine has it.
func buildFileServer(h *host) (image string) {
	image = "paas-test-files:" + identity.NewID()
	h.write(h.home, "Dockerfile", "FROM busybox\nRUN mkdir /data && echo "+image+" >/data/index.html\nUSER 1234\nEXPOSE 8080\n"+
		`CMD ["sh", "-c", "trap exit TERM; httpd -f -p 8080 -h /data & wait"]`+"\n")
	h.mustShell("docker build -q -t " + image + " - <Dockerfile")
	h.t.Cleanup(func() { h.shell(h.home, "docker rmi "+image) })
	return image
}

// makeFiles fills the directory www. listFiles prints all that an import has to preserve.
const (
	makeFiles = `mkdir -p www/docs; cd www; echo imported >index.html; head -c 30M /dev/urandom >docs/big; ln index.html twin
		ln -s /etc/passwd out; echo '<script>document.title = "ran"</script>' >'docs/a & ü.html'; chown -hR 1234:1234 .; chmod 2750 docs
		find . -exec touch -hd '2020-01-02 03:04:05' {} +`
	listFiles = `(find . -printf '%p %y %m %U:%G %n %l %T@\n'; find . -type f -exec sha256sum {} +) | sort`
)

// TestFaultImagesAreUploaded deploys an image from the engine, from an archive and from a Compose file.
func TestFaultImagesAreUploaded(t *testing.T) {
	h := newServiceHost(t)
	image := buildFileServer(h)
	h.must(h.home, "apps", "create", "files")
	h.mustShell("docker save " + image + " | gzip >one.tgz; docker save -o two.tar busybox:latest " + image + "; head -c -1024 two.tar >cut.tar")
	h.fails("several images", "deploy", "-a", "files", "--archive", "two.tar")
	h.fails("truncated", "deploy", "-a", "files", "--archive", "cut.tar")
	h.fails("cannot provide the image", "deploy", "-a", "files", "--image", image+"x", "--local")
	t.Log(h.mustShell("paas deploy -a files --local --image " + image))
	h.serves("https://files.localhost/", image)
	h.mustShell("docker rmi " + image + "; paas deploy -a files --archive two.tar --image " + image + "; paas deploy -a files --archive - <one.tgz")
	if _, _, code := h.shell(h.home, "docker image inspect "+image); code == 0 {
		t.Error("the archive has tagged an image in the engine")
	}
	h.must(h.home, "rollback", "v1", "--yes", "-a", "files")
	h.serves("https://files.localhost/", image)

	h.mustShell(`mkdir -p shop/images; echo 'services: {web: {ports: ["8080"], x-paas: {archive: images/web.tar}}}' >shop/compose.yaml`)
	h.fails("paas import data", "apply", "-f", "shop/compose.yaml", "--yes")
	t.Log(h.mustShell("cp one.tgz shop/images/web.tar; paas apply -f shop/compose.yaml --yes"))
	h.serves("https://shop-web.localhost/", image)
	contains(t, "the plan without the file", h.mustShell("rm shop/images/web.tar; paas apply --dry-run -f shop/compose.yaml"), "keeps its image")
}

// TestFaultVolumeFiles moves files into and out of a volume, with the CLI and in the dashboard.
func TestFaultVolumeFiles(t *testing.T) {
	h := newServiceHost(t)
	h.mustShell("paas apps create files; paas volumes create data -a files; paas volumes attach data /data -a files")
	want := h.mustShell(makeFiles + "; " + listFiles)
	t.Log(h.mustShell("tar -C www -cz . | paas volumes import data - -a files"))
	h.must(h.home, "deploy", "-a", "files", "--local", "--image", buildFileServer(h))
	h.serves("https://files.localhost/", "imported")
	wantExport := func(flags string) {
		t.Helper()
		if got := h.mustShell("cd $(mktemp -dp .); paas volumes export data - -a files " + flags + " | tar -x; " + listFiles); got != want {
			t.Fatalf("the export has\n%swant\n%s", got, want)
		}
	}
	wantExport("")

	h.mustShell("tar -C www -cf www.tar .; head -c 10M www.tar >cut.tar; tar -cPf up.tar www/../www/twin; tar -C /dev -cf device.tar null")
	for file, reason := range map[string]string{"cut.tar": "truncated", "up.tar": "contains ..", "device.tar": "device", "Dockerfile": "not a tar"} {
		h.fails(reason, "volumes", "import", "data", file, "-a", "files")
	}
	h.shell(h.home, "(head -c 10M www.tar; sleep 4) | timeout -s INT 2 paas volumes import data - -a files")
	h.awaitTrue("only data is left", time.Minute, func() bool { return !strings.Contains(h.must(h.home, "volumes", "-a", "files"), "data-old") })
	wantExport("")

	h.mustShell("paas volumes backup data -a files; echo second >index.html; tar -cf second.tar index.html")
	t.Log(h.mustShell("paas volumes import data second.tar -a files"))
	h.serves("https://files.localhost/", "second")
	h.must(h.home, "exec", "-a", "files", "web.1", "--", "touch", "/data/writable")
	h.must(h.home, "volumes", "restore", "data", "--in-place", "--from", "data-old", "--yes", "-a", "files")
	wantExport("--backup latest")
	volumeFilesInTheDashboard(t, h)
}

// downloadingTab returns a tab that is signed in, its origin, and a function that waits for a download.
func downloadingTab(t *testing.T, h *host) (b *tab, origin string, saved func(pattern string) string) {
	b, dir := newTab(t, browser.HeadlessShell), t.TempDir()
	link := strings.TrimSpace(h.must(h.home, "open", "--dashboard", "--print"))
	origin, _, _ = strings.Cut(link, "/enter")
	b.do(20*time.Second, chromedp.Navigate(link))
	b.shows("Create the owner's account", 10*time.Second)
	if _, err := chromedp.Call(b.ctx, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir}); err != nil {
		t.Fatal(err)
	}
	return b, origin, func(pattern string) string {
		t.Helper()
		var found []string
		h.awaitTrue("the browser has saved "+pattern, 3*time.Minute, func() bool {
			found, _ = filepath.Glob(filepath.Join(dir, pattern))
			if page, _ := chromedp.Run(b.ctx, chromedp.Evaluate[string](`document.body.innerText`)); strings.Contains(page, "Nothing was downloaded") {
				t.Fatal(page)
			}
			return len(found) > 0
		})
		return found[0]
	}
}

// fitsPhones fails if a page is wider than a phone. With PAAS_SCREENSHOTS, it saves pictures in that directory.
func (b *tab) fitsPhones(address, name string) {
	b.t.Helper()
	for _, width := range []int64{360, 1280} {
		b.do(20*time.Second, chromedp.EmulateViewport(width, 900), chromedp.Navigate(address))
		if fits, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](`document.documentElement.scrollWidth <= innerWidth`)); !fits {
			b.t.Errorf("%s is wider than %d px (%v)", address, width, err)
		}
		if dir := os.Getenv("PAAS_SCREENSHOTS"); dir != "" {
			picture, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
			if err := errors.Join(err, os.WriteFile(filepath.Join(dir, fmt.Sprint(name, "-", width, ".png")), picture, 0o600)); err != nil {
				b.t.Error(err)
			}
		}
	}
}

func volumeFilesInTheDashboard(t *testing.T, h *host) {
	b, origin, saved := downloadingTab(t, h)
	files := origin + "/apps/files/volumes/data/files"
	b.fitsPhones(origin+"/apps/files/volumes", "volumes")
	b.fitsPhones(files, "files")
	b.press("docs/")
	b.do(10*time.Second, chromedp.Click(`//button[@aria-label="Download a & ü.html"]`))
	h.mustShell("cmp www/docs/*.html '" + saved("*.html") + "'")
	b.shows("Files of volume data", time.Second)

	upload := func(address, box, button string, names ...string) {
		t.Helper()
		form := `//form[.//button[normalize-space(.)="` + button + `"]]`
		for i, name := range names {
			names[i] = filepath.Join(h.home, name)
		}
		b.do(20*time.Second, chromedp.Navigate(address), chromedp.SetUploadFiles(form+`//input[@type="file"]`, names))
		if box != "" {
			b.do(10*time.Second, chromedp.Click(`//input[@name="`+box+`"]`))
		}
		b.do(10*time.Second, chromedp.Click(form+"//button"))
	}
	upload(files+"?path=docs", "", "Upload", "www.tar", "index.html")
	b.shows("2 files uploaded", time.Minute)
	h.serves("https://files.localhost/docs/", "second")
	upload(files+"?path=docs", "", "Upload", "www.tar")
	b.shows("already exists", time.Minute)
	upload(files, "replace", "Upload", "index.html")
	b.shows("1 file uploaded", time.Minute)
	h.serves("https://files.localhost/", "second")
	b.do(20*time.Second, chromedp.Navigate(files+"?path=out"))
	b.shows("cannot list", 10*time.Second)

	b.submit(files, "Download all as a tar")
	h.mustShell("tar -xOf " + saved("files-data-2*.tar") + " docs/www.tar | tail -c $(stat -c %s www.tar) | cmp - www.tar")
	b.fitsPhones(origin+"/apps/files/backups", "backups")
	b.submit(origin+"/apps/files/backups", "Download backup")
	h.mustShell("mv " + saved("files-data-latest.tar") + " backup.tar")
	upload(files, "confirm", "Import", "backup.tar")
	b.shows("The archive is imported", time.Minute)
	h.serves("https://files.localhost/", "imported")
}

// TestFaultBackupsAreDownloadedAsDumps imports what the dashboard offers for a point in time.
func TestFaultBackupsAreDownloadedAsDumps(t *testing.T) {
	type statements struct{ write, change, read string }
	sql := statements{"create table t as select 'before' v;", "update t set v = 'after';", "select v from t;"}
	for kind, c := range map[string]statements{"postgres": sql, "mariadb": sql, "mysql": sql,
		"valkey":  {"set k before\n", "set k after\n", "get k\n"},
		"mongodb": {"db.t.insertOne({v: 'before'})\n", "db.t.updateOne({}, {$set: {v: 'after'}})\n", "db.t.findOne().v\n"},
	} {
		t.Run(kind, func(t *testing.T) {
			h := newServiceHost(t)
			b, origin, saved := downloadingTab(t, h)
			h.must(h.home, "databases", "create", kind, "db")
			h.console("db", c.write)
			h.must(h.home, "databases", "backup", "db")
			nextSecond()
			moment := time.Now().UTC().Format("2006-01-02T15:04:05")
			nextSecond()
			h.console("db", c.change)
			h.must(h.home, "databases", "backup", "db")
			b.fitsPhones(origin+"/apps/db/backups", kind)
			b.submit(origin+"/apps/db/backups", "Download backup", "to", moment, "zone", "UTC")
			h.must(h.home, "databases", "create", kind, "copy")
			h.must(h.home, "databases", "import", "copy", saved("db-*.dump"))
			contains(t, "the copy", h.console("copy", c.read), "before")
		})
	}
}

// TestFaultClusterUploads sends an image and a volume through a follower, and kills the leader during an upload.
func TestFaultClusterUploads(t *testing.T) {
	f := newFleet(t, plan{servers: 3})
	leader, h, router := f.leader(), f.via(f.followers()[0]), f.through(f.followers()[0])
	h.mustShell("docker save -o busybox.tar busybox:latest; paas apps create files; " + makeFiles + "; tar -cf ../www.tar .")
	h.must(h.home, "volumes", "create", "data", "-a", "files", "--node", f.followers()[1].name)
	h.must(h.home, "volumes", "attach", "data", "/data", "-a", "files")
	h.must(h.home, "volumes", "import", "data", "www.tar", "-a", "files")
	out := h.mustShell("paas deploy --verbose -a files --archive busybox.tar --command 'httpd -f -p $PORT -h /data'")
	if !regexp.MustCompile(`Image is on [23] of 3 servers`).MatchString(out) {
		t.Errorf("the deployment does not report its copies:\n%s", out)
	}
	router.serves("https://files.localhost/", "imported")
	h.mustShell("tar -cPf up.tar www/../www/twin www/docs")
	h.fails("contains ..", "volumes", "import", "data", "up.tar", "-a", "files")

	uploading := func() bool {
		list, _, code := h.paas(h.home, "volumes", "-a", "files")
		return code != 0 || strings.Contains(list, "data-old")
	}
	h.awaitTrue("the refused upload is discarded", time.Minute, func() bool { return !uploading() })
	upload := h.command(t.Context(), h.bin, "volumes", "import", "data", "-", "-a", "files")
	upload.Env = h.env()
	stdin, err := upload.StdinPipe()
	if err := errors.Join(err, upload.Start()); err != nil {
		t.Fatal(err)
	}
	archive, _ := os.ReadFile(filepath.Join(h.home, "www.tar"))
	if _, err := stdin.Write(archive[:len(archive)/2]); err != nil {
		t.Fatal(err)
	}
	h.awaitTrue("the upload has begun", time.Minute, uploading)
	leader.end(syscall.SIGKILL)
	if upload.Wait() == nil {
		t.Error("the import has succeeded")
	}
	h.awaitTrue("the new leader discards the upload", 2*time.Minute, func() bool { return !uploading() })
	h.awaitTrue("the volume's node is connected again", time.Minute, func() bool {
		_, _, code := h.paas(h.home, "volumes", "export", "data", "-a", "files")
		return code == 0
	})
	h.mustShell("tar -xOf data.tar docs/big | cmp - www/docs/big")
	router.serves("https://files.localhost/", "imported")
}
