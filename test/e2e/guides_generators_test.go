//go:build e2e && generators

package e2e

import (
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"paas/docs"
	"paas/internal/testutil/fixture"
)

// frameworkGuide has what a page of docs/frameworks needs besides its own commands and files.
type frameworkGuide struct {
	// image has the framework's tools, and stands in for the reader's machine. network is its Docker network.
	image, network string
	// dotfiles are in the reader's home directory.
	dotfiles map[string]string
	// versions is a command that prints the versions under test.
	versions string
	// signIn is the path of a form that takes the superuser's password, or "".
	signIn string
	// The guide tells the reader to open the form at the path form, and to enter value in its field.
	// The page at the path list then shows the value.
	form, field, value, list string
}

const superuserPassword = "a long test password"

func frameworkGuides() map[string]frameworkGuide {
	return map[string]frameworkGuide{
		"nextjs.md": {
			image: "node:26", network: "host", versions: "node --version && npm ls next drizzle-orm drizzle-kit pg --depth=0",
			form: "/", field: "text", value: "Hello", list: "/",
		},
		"django.md": {
			image: "python:3.13", network: "host", versions: "python --version && pip freeze",
			signIn: "/admin/login/?next=/admin/",
			form:   "/admin/auth/group/add/", field: "name", value: "Editors", list: "/admin/auth/group/",
		},
		"rails.md": {
			image: "ruby:3.3", network: "none", versions: "ruby --version && bundle list | grep -E ' (rails|pg|puma) '",
			// Debian has no gems of Hotwire, import maps and Brakeman, and the image has none of RuboCop and Sprockets.
			dotfiles: map[string]string{".railsrc": "--skip-javascript --skip-rubocop --skip-brakeman --asset-pipeline=propshaft\n"},
			form:     "/posts/new", field: "post[title]", value: "Hello", list: "/posts",
		},
	}
}

// TestFrameworkGuides follows each page of docs/frameworks: it writes the files, types the commands, and requires each line of
// output that the page shows. Then it pushes again, and requires that the reader's row, session and open form still work.
// With -v, it prints all output and the versions of the frameworks.
func TestFrameworkGuides(t *testing.T) {
	guides := frameworkGuides()
	for _, page := range docs.All() {
		if _, known := guides[page.Ref]; !known && strings.HasPrefix(page.File, "frameworks/") {
			t.Errorf("frameworkGuides lacks %s", page.Ref)
		}
	}
	for name, guide := range guides {
		t.Run(strings.TrimSuffix(name, ".md"), func(t *testing.T) {
			r := newGuideReader(t, guide)
			r.follow(strings.ReplaceAll(document(t, "docs/frameworks/"+name), "example.com", "example.localhost"))
			r.pushAgain()
			t.Log(r.useTools(guide.versions))
		})
	}
}

// guideReader is a user who follows a guide.
type guideReader struct {
	*host
	guide    frameworkGuide
	dir      string
	activate string // the command that activates a virtual environment of Python, once the guide has run it
	site     *formClient
}

func newGuideReader(t *testing.T, guide frameworkGuide) *guideReader {
	t.Helper()
	h := newServiceHost(t)
	h.commandTime = 15 * time.Minute
	h.must(h.home, "settings", "set", "domain=apps.example.localhost")
	h.must(h.home, "settings", "unset", "old-domains")
	h.write(h.home, ".gitconfig", "[user]\nname = Test\nemail = test@example.com\n")
	for name, text := range guide.dotfiles {
		h.write(h.home, name, text)
	}
	return &guideReader{host: h, guide: guide, dir: h.home, activate: "true"}
}

// fileBlockRE matches a fenced block after a sentence that ends with the name of its file.
var fileBlockRE = regexp.MustCompile("(?s)(the end of )?`([^`\\s]+)`:\n\n```\\w+\n(.*?)```\n")

// follow runs the commands of a page and writes its files, in their order.
func (r *guideReader) follow(page string) {
	r.t.Helper()
	blocks := fileBlockRE.FindAllStringSubmatch(page, -1)
	for i, text := range fileBlockRE.Split(page, -1) {
		if strings.Contains(text, "```") {
			r.t.Fatalf("a fenced block does not follow the name of its file:\n%s", text)
		}
		for _, s := range steps(text) {
			r.take(s)
		}
		if i == len(blocks) {
			break
		}
		appends, name, content := blocks[i][1] != "", blocks[i][2], blocks[i][3]
		if appends {
			content = string(fixture.ReadFile(r.t, filepath.Join(r.dir, name))) + content
		}
		r.write(r.dir, name, content)
	}
}

var (
	consoleCommandRE = regexp.MustCompile(`^git |(^|\| )paas `)
	activationRE     = regexp.MustCompile(`\. \S+/activate$`)
	passwordPromptRE = regexp.MustCompile(`Password.*:`)
)

// take runs one command, and compares its output with the page.
func (r *guideReader) take(s step) {
	r.t.Helper()
	began, out := time.Now(), ""
	switch {
	case s.line == "paas open":
		r.addRow()
	case consoleCommandRE.MatchString(s.line):
		out = r.useConsole(s)
	default:
		out = r.useTools(s.line)
	}
	r.t.Logf("$ %s  (%v)\n%s", s.line, time.Since(began).Round(time.Millisecond), out)
	if line := firstMissingLine(s.shown, out); line != "" {
		r.t.Errorf("%s did not print %q", s.line, line)
	}
	if command := activationRE.FindString(s.line); command != "" {
		r.activate = command
	}
	r.dir = dirAfter(r.dir, s.line)
}

// useConsole runs paas or git on a terminal, and enters a password at each prompt that the page shows.
func (r *guideReader) useConsole(s step) string {
	r.t.Helper()
	var answers []answer
	for _, prompt := range passwordPromptRE.FindAllString(s.shown, -1) {
		answers = append(answers, answer{prompt, superuserPassword})
	}
	out, code := r.typeLine(r.dir, s.line, answers...)
	if code != 0 {
		r.t.Fatalf("%s: exit %d\n%s", s.line, code, out)
	}
	return out
}

// useTools runs a command line in a container of the guide's image, which shares the reader's home directory.
func (r *guideReader) useTools(line string) string {
	r.t.Helper()
	out, errs, code := r.run(r.dir, "", "docker", "run", "--rm", "--network", r.guide.network, "--volume", r.home+":"+r.home,
		"--env", "HOME="+r.home, "--workdir", r.dir, "--entrypoint", "bash", r.guide.image, "-c", r.activate+" && "+line)
	if code != 0 {
		r.t.Fatalf("%s: exit %d\n%s%s", line, code, out, errs)
	}
	return out + errs
}

// addRow does what the guide tells the reader to do in a browser.
func (r *guideReader) addRow() {
	r.t.Helper()
	local, err := url.Parse(strings.TrimSpace(r.must(r.dir, "open", "--print")))
	if err != nil {
		r.t.Fatal(err)
	}
	r.site = newFormClient(r.host, "https://"+local.Hostname()) // as on a server, where apps have no plain HTTP
	if r.guide.signIn != "" {
		r.site.submit(r.site.openForm(r.guide.signIn, "password"), map[string]string{"username": "ada", "password": superuserPassword})
	}
	r.site.submit(r.site.openForm(r.guide.form, r.guide.field), map[string]string{r.guide.field: r.guide.value})
	contains(r.t, r.guide.list, r.site.get(r.guide.list), r.guide.value)
	r.site.requireAssets(r.guide.list)
}

// pushAgain deploys a new commit while the reader has the form open.
func (r *guideReader) pushAgain() {
	r.t.Helper()
	if r.site == nil {
		r.t.Fatal("the guide does not open the app")
	}
	form := r.site.openForm(r.guide.form, r.guide.field)
	r.write(r.dir, "change.txt", "A change\n")
	r.commit(r.dir, "Second version")
	out := r.push(r.dir)
	r.t.Log(out)
	contains(r.t, "the second push", out, "v2 is live")
	r.site.submit(form, map[string]string{r.guide.field: "Second row"})
	contains(r.t, r.guide.list, r.site.get(r.guide.list), r.guide.value, "Second row")
}
