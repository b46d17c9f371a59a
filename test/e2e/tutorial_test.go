//go:build e2e

package e2e

import (
	"cmp"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/fakes3"
)

// TestTutorial types the commands of docs/start/tutorial.md into a terminal, and requires each line of output that the page
// shows. docs/testing.md lists what replaces the server, the domains and the bucket. With -v, it prints all output.
func TestTutorial(t *testing.T) {
	t.Parallel()
	bucket := httptest.NewServer(&fakes3.Server{Objects: map[string][]byte{}})
	t.Cleanup(bucket.Close)
	h := newServiceHost(t)
	h.must(h.home, "settings", "set", "domain=apps.example.localhost")
	h.must(h.home, "settings", "unset", "old-domains")
	if err := os.CopyFS(filepath.Join(h.home, "paas", "scripts", "samples", "visits"), os.DirFS("../../scripts/samples/visits")); err != nil {
		t.Fatal(err)
	}
	local := strings.NewReplacer("https://s3.example.com", bucket.URL, "example.com", "example.localhost")
	dir, all := h.home, steps(local.Replace(document(t, "docs/start/tutorial.md")))
	if len(all) < 25 {
		t.Fatalf("only %d commands were found", len(all))
	}
	for _, s := range all {
		if url, found := strings.CutPrefix(s.line, "curl "); found {
			h.serves(url, strings.TrimSpace(s.shown))
			continue
		}
		began := time.Now()
		if strings.HasPrefix(s.line, "paas backup verify ") { // the page tells the reader to wait
			h.awaitTrue("the state is in the bucket", time.Minute, func() bool {
				return strings.Contains(h.must(dir, "backup", "storage", "show"), "backed up at")
			})
		}
		out, code := h.typeLine(dir, s.line)
		t.Logf("$ %s  (%v)\n%s", s.line, time.Since(began).Round(time.Millisecond), out)
		if strings.Contains(s.shown, "rejected") != (code != 0) {
			t.Fatalf("%s: exit %d", s.line, code)
		}
		if line := firstMissingLine(s.shown, out); line != "" {
			t.Errorf("%s did not print %q", s.line, line)
		}
		dir = dirAfter(dir, s.line)
	}
}

// answer is a line that a user types once a program has printed a prompt.
type answer struct{ prompt, text string }

// typeLine runs a command line on a terminal, where tables have the headers and marks that a user sees.
func (h *host) typeLine(dir, line string, answers ...answer) (output string, code int) {
	h.t.Helper()
	const end = "[end of output]"
	shell := *h
	shell.bin = "env"
	p := newTypist(h.t, &shell, dir, end, "PATH="+filepath.Dir(h.bin)+":"+os.Getenv("PATH"), "LANG=C.UTF-8", "TERM=xterm",
		"PAAS_PROGRESS=plain", "PAAS_BUCKET_SECRET=secret", "bash", "-c", "trap \"echo '"+end+"'\" EXIT; "+line)
	for _, a := range answers {
		h.await(line+" prints "+a.prompt, time.Minute, func() string {
			if said := p.said.String(); !strings.Contains(said, a.prompt) {
				return "it has printed:\n" + said
			}
			return ""
		})
		p.types(a.text + "\r")
	}
	select {
	case <-p.said.seen:
	case <-time.After(cmp.Or(h.commandTime, 3*time.Minute)):
		h.t.Fatalf("%s does not end:\n%s", line, p.said)
	}
	output, _, _ = strings.Cut(p.said.String(), end)
	return regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]|\r`).ReplaceAllString(output, ""), p.ends()
}

// firstMissingLine returns the first line of shown that output lacks, in order. An ellipsis matches any text. A word with
// a digit, such as a duration or a node's name, matches any word unless it is a release. URLs match with any scheme and port.
func firstMissingLine(shown, output string) string {
	output = regexp.MustCompile(`https?(://[a-z.]+)(:\d+)?`).ReplaceAllString(output, "https$1")
	rest := strings.Split(output, "\n")
	for line := range strings.Lines(shown) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "…" || strings.Contains(line, "(node:internal/") { // those frames differ between versions
			continue
		}
		for i, word := range words {
			words[i] = strings.ReplaceAll(regexp.QuoteMeta(word), "…", ".*")
			if strings.ContainsAny(word, "0123456789") && !regexp.MustCompile(`^v\d+\W?$`).MatchString(word) {
				words[i] = `\S+`
			}
		}
		found := slices.IndexFunc(rest, regexp.MustCompile(`^\s*`+strings.Join(words, `\s+`)+`\s*$`).MatchString)
		if found < 0 {
			return strings.TrimSpace(line)
		}
		rest = rest[found+1:]
	}
	return ""
}
