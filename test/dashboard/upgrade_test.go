//go:build e2e

package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"paas/api/apitest"
)

// The files of a release reach the API unchanged, although the archive is larger than other forms may be.
func TestUpgradeUploadsARelease(t *testing.T) {
	s, dir := newSite(t, 3, 4, 8), t.TempDir()
	archive := bytes.Repeat([]byte("paas\n"), 1<<20)
	for name, content := range map[string][]byte{"archive": archive, "sums": fmt.Appendf(nil, "%x\n", sha256.Sum256(archive))} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	upload := func(button, file string, fields ...string) string {
		for _, field := range fields {
			do(t, s.tab, chromedp.SetUploadFiles(chromedp.CSS(field), []string{filepath.Join(dir, file)}))
		}
		if err := press(s.tab, button); err != nil {
			t.Fatal(err)
		}
		return evaluate[string](s, `document.querySelector("main").innerText`)
	}
	for file, want := range map[string]string{"sums": "another checksum", "archive": "The upgrade to 1.1.0 has started"} {
		s.open("/upgrade", "light", 1280)
		upload("Review plan", "sums", "[name=sums]", "[name=signature]")
		s.checkAccessibility("the plan of an upgrade")
		if got := upload("Upload and start", file, "[type=file]"); !strings.Contains(got, want) {
			t.Errorf("after the upload of %s, the page lacks %q: %s", file, want, got)
		}
	}
	_ = s.Update(func(d *apitest.Data) error { d.Nodes[0].Version = "1.2.0"; return nil })
	for change, want := range map[string]string{"required = false": "downgrade was not confirmed", "checked = true": "has started"} {
		s.open("/upgrade", "light", 1280)
		if got := upload("Review plan", "sums", "[name=sums]", "[name=signature]"); !strings.Contains(got, "1.1.0 is older than 1.2.0") {
			t.Errorf("the plan does not warn of the downgrade: %s", got)
		}
		s.checkAccessibility("the plan of a downgrade")
		evaluate[bool](s, `document.querySelector("[name=downgrade]").`+change)
		if got := upload("Upload and start", "archive", "[type=file]"); !strings.Contains(got, want) {
			t.Errorf("with %s, the page lacks %q: %s", change, want, got)
		}
	}
}
