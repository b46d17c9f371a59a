package cli

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/identity"
	"paas/internal/testutil/fixture"
	"paas/server"
)

// bench is a person at a terminal: a cluster, a home, and a work tree.
type bench struct {
	t      *testing.T
	client *api.Client
	root   *command.Verb
	env    map[string]string
	top    string // of everything that commands could write to
	export string // the last that was asked for
	known  map[string]string
	files  string
}

// byTime are the tables of an export that change without a command: after five minutes, the
// leader writes down the alert not-measured here. What a command changes in them also leaves an
// event of the person who gave it.
var byTime = []string{"index", "events", "nodes", "alerts"}

// newBench runs a real server without an engine, and logs in to it.
func newBench(t *testing.T) *bench {
	t.Setenv("DOCKER_HOST", "unix:///nonexistent/docker.sock")
	top := t.TempDir()
	b := &bench{t: t, root: verbs(), top: filepath.Join(top, "person"),
		env: map[string]string{"HOME": filepath.Join(top, "person"),
			"PAAS_HOME": filepath.Join(top, "person", "paas"), "PAAS_APP": "blog", "LANG": "C.UTF-8", "USER": "maria",
			"PATH": os.Getenv("PATH")}}
	for k, v := range map[string]string{"HOME": b.env["HOME"], "GIT_CONFIG_NOSYSTEM": "1", "GIT_CEILING_DIRECTORIES": top} {
		t.Setenv(k, v)
	}
	s := runServerIn(t, filepath.Join(top, "data"))
	token, err := s.NewAdminToken(t.Context(), "maria")
	if err != nil {
		t.Fatal(err)
	}
	at := &command.Target{Name: "test", Server: "https://" + s.Addr().String(), Token: cluster.Redacted(token), CA: s.CAPEM()}
	if err := (command.Settings{Dir: b.env["PAAS_HOME"]}).Put(at, command.MakeCurrent); err != nil {
		t.Fatal(err)
	}
	if b.client, err = api.NewClient(api.ClientConfig{URL: at.Server, Token: at.Token, TLS: identity.PinnedConfig(at.CA),
		Version: "test"}); err != nil {
		t.Fatal(err)
	}
	tree := filepath.Join(b.top, "tree")
	if err := os.MkdirAll(tree, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Chdir(tree)
	fixture.RunIn(t, tree, "git", "init", "-q", "--template=")
	fixture.AddFile(t, tree, ".env", "LEVEL=info\n")
	for _, line := range []string{"apps create blog", "apps create shop --no-remote", "config set SECRET=hunter2",
		"domains add shop.example.com",
		"volumes create data", "volumes attach data /data", "volumes create spare"} {
		if code, out := b.run(strings.Fields(line)); code != 0 {
			t.Fatalf("paas %s: %d %s", line, code, out)
		}
	}
	b.known, b.files = b.state(), b.fingerprint()
	return b
}

func runServerIn(t *testing.T, dir string) *server.Server {
	s, err := server.New(server.Config{Dir: dir, Listen: "127.0.0.1:0", Name: "node-1", Version: programVersion(), PublicHTTPS: 8443})
	if err != nil {
		t.Fatal(err)
	}
	fixture.Start(t, s.Run)
	select {
	case <-s.Ready():
	case <-time.After(time.Minute):
		t.Fatal("the server does not become ready")
	}
	return s
}

// run runs one command line, as Main does.
func (b *bench) run(words []string) (int, string) {
	ctx, cancel := context.WithTimeout(b.t.Context(), time.Minute)
	defer cancel()
	var out, errs bytes.Buffer
	env := func(k string) string { return b.env[k] }
	p := &command.Program{Stdin: strings.NewReader(""), Out: display.NewOutput(&out, &errs, env), Env: env, Root: b.root}
	err := p.Run(ctx, words)
	p.Out.Show(err)
	return display.ExitCode(err), errs.String()
}

// state is each table of what the cluster knows, without what time alone changes.
func (b *bench) state() map[string]string {
	b.t.Helper()
	var out bytes.Buffer
	if err := b.client.Export(b.t.Context(), &out); err != nil {
		b.t.Fatal(err)
	}
	if out.String() == b.export {
		return b.known
	}
	b.export = out.String()
	var all map[string]json.RawMessage
	if err := json.Unmarshal(out.Bytes(), &all); err != nil {
		b.t.Fatal(err)
	}
	for _, k := range byTime {
		if _, ok := all[k]; !ok && k != "alerts" { // left out when there are none
			b.t.Fatalf("the export has no %s", k)
		}
	}
	tables := map[string]string{"events of maria": b.deeds(all["events"])}
	for k, v := range all {
		if !slices.Contains(byTime, k) {
			tables[k] = string(v)
		}
	}
	return tables
}

// deeds are the events that the person's commands left.
func (b *bench) deeds(events json.RawMessage) string {
	b.t.Helper()
	var all []cluster.Event
	if err := json.Unmarshal(events, &all); err != nil {
		b.t.Fatal(err)
	}
	var text strings.Builder
	for _, e := range all {
		if strings.Contains(e.Actor, "maria") {
			fmt.Fprintf(&text, "%d %s %s\n", e.Index, e.Action, e.Text)
		}
	}
	if text.Len() == 0 {
		b.t.Fatalf("no event is of the person who made the apps: %.300s", events)
	}
	return text.String()
}

// changes says which tables differ and how, from the first byte that does; "" if none does.
func changes(was, now map[string]string) string {
	var all []string
	names := slices.AppendSeq(slices.Collect(maps.Keys(was)), maps.Keys(now))
	slices.Sort(names)
	for _, k := range slices.Compact(names) {
		a, b := was[k], now[k]
		if a == b {
			continue
		}
		i := 0
		for i < min(len(a), len(b)) && a[i] == b[i] {
			i++
		}
		from := max(0, i-80)
		all = append(all, fmt.Sprintf("%s: %.300s\nis now %.300s", k, a[from:], b[from:]))
	}
	return strings.Join(all, "\n")
}

// fingerprint is of every file that a command could have changed by mistake.
func (b *bench) fingerprint() string {
	b.t.Helper()
	var all strings.Builder
	err := filepath.WalkDir(b.top, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.Name() == ".lock" { // settings' own: it is made to look
			return err
		}
		sum := ""
		if d.Type().IsRegular() {
			data, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			sum = fmt.Sprintf("%x", sha256.Sum256(data))
		}
		_, err = fmt.Fprintf(&all, "%s %v %.12s\n", path, d.Type(), sum)
		return err
	})
	if err != nil {
		b.t.Fatal(err)
	}
	return all.String()
}

// judge says what is wrong with how a bad command line was answered; "" if it
// was refused as it has to be.
func (b *bench) judge(code int, said string) string {
	switch {
	case code == display.ExitOK:
		b.known, b.files = b.state(), b.fingerprint()
		return "it was taken: " + said
	case code != display.ExitUsage && code != display.ExitNotFound && code != display.ExitConflict:
		return fmt.Sprintf("exit %d: %s", code, said)
	case !strings.HasPrefix(said, "✗ ") && !strings.Contains(said, "\n✗ "):
		return "nothing says why: " + said
	case len(said) > 2048:
		return fmt.Sprintf("%d bytes of answer: %.300s", len(said), said)
	case strings.Contains(said, "hunter2") || strings.Contains(said, "internal") || strings.Contains(said, "goroutine"):
		return "it tells too much: " + said
	case !utf8.ValidString(said) || strings.ContainsFunc(said, func(r rune) bool { return r < ' ' && r != '\n' || r == 0x7f || r >= 0x202a && r <= 0x202e }):
		return fmt.Sprintf("unprintable: %q", said)
	}
	return ""
}

// changed says what became different in the cluster or in files since the last look; "" if
// nothing did.
func (b *bench) changed() string {
	if now := b.state(); !maps.Equal(now, b.known) {
		was := b.known
		b.known = now
		return "and yet the cluster changed: " + changes(was, now)
	}
	if now := b.fingerprint(); now != b.files {
		was := b.files
		b.files = now
		return fmt.Sprintf("and yet files changed:\n%s\n%s", was, now)
	}
	return ""
}

// The bad lines are made from the live tree of commands, so a new command, flag or
// argument is among them by itself.
func TestBadInputOfEveryCommandChangesNothing(t *testing.T) {
	b := newBench(t)
	sent, tolerated := 0, 0
	commands := map[string]bool{}
	var walk func(v *command.Verb)
	walk = func(v *command.Verb) {
		for _, s := range v.Verbs {
			walk(s)
		}
		path := v.Path()
		if v.Run == nil {
			return
		}
		commands[path] = true
		t.Run(path, func(t *testing.T) {
			base, ok := goodLines[path]
			if !ok {
				t.Fatalf("paas %s has no line in goodLines: add one that would work", path)
			}
			lines := badLines(v, base)
			all := len(lines)
			lines = slices.DeleteFunc(lines, func(l *badLine) bool { return tamed(l) != "" })
			sent, tolerated = sent+len(lines), tolerated+all-len(lines)
			for i, l := range lines {
				if wrong := b.judge(b.run(l.words)); wrong != "" {
					t.Errorf("paas %s: %s = %s\n\t%.700s", path, l.field, shown(l.value), wrong)
				}
				// A change lasts, and a look costs more than a line, so one look follows all values
				// of a field. With PAAS_ALL_VALUES one follows each.
				if i+1 < len(lines) && lines[i+1].field == l.field && os.Getenv("PAAS_ALL_VALUES") == "" {
					continue
				}
				if wrong := b.changed(); wrong != "" {
					t.Errorf("paas %s: %s = %s or a value before it\n\t%.700s", path, l.field, shown(l.value), wrong)
				}
			}
		})
	}
	walk(verbs())
	for path := range goodLines {
		if !commands[path] {
			t.Errorf("goodLines: there is no command %s", path)
		}
	}
	t.Logf("%d commands, %d bad lines; %d more are not bad", len(commands), sent, tolerated)
}

// badLines returns every bad variant of a line that would work.
func badLines(v *command.Verb, base []string) []*badLine {
	var out []*badLine
	path, flags := strings.Fields(v.Path()), command.FlagTable(v.AllFlags())
	add := func(field, value string, words ...string) {
		out = append(out, &badLine{path: v.Path(), field: field, flag: flags[strings.TrimPrefix(field, "--")],
			value: value, words: slices.Concat(path, words)})
	}
	if len(v.Verbs) == 0 && len(base) == 0 && v.Takes.Max == 0 {
		for _, value := range few {
			add("argument", value, "--", value)
		}
	}
	for i, word := range base {
		if v.Takes.Max == 0 || strings.HasPrefix(word, "-") || i > 0 && base[i-1] == "--" && v.PassThrough != command.NoPassThrough {
			continue
		}
		for _, put := range shapes(v.Path()) {
			for _, value := range hostile {
				// "--" keeps a leading dash from being a flag; what would be one is below.
				words := slices.DeleteFunc(slices.Clone(base), func(w string) bool { return w == "--" || w == word })
				add(fmt.Sprintf("argument %d%s", i, put.name), value,
					append(append(flagsOf(words), "--"), append([]string{put.in(value)}, argsOf(words)...)...)...)
			}
		}
	}
	for _, word := range unknownFlags {
		add("flag", word, append([]string{word}, base...)...)
	}
	for _, f := range v.AllFlags() {
		name := f.Names()[0]
		rest := slices.DeleteFunc(slices.Clone(base), func(w string) bool { return strings.HasPrefix(w, "--"+name+"=") })
		for _, put := range shapes(v.Path() + " --" + name) {
			for _, value := range valuesFor(v, f) {
				add("--"+name+put.name, value, append([]string{"--" + name + "=" + put.in(value)}, rest...)...)
			}
		}
	}
	return out
}

func flagsOf(words []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(w string) bool { return !strings.HasPrefix(w, "-") })
}

func argsOf(words []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(w string) bool { return strings.HasPrefix(w, "-") })
}

// valuesFor returns a third of all that is hostile for a command's own flags, another third
// for the next flag, so that each value is tried on dozens of them. PAAS_ALL_VALUES tries all
// on each. What all commands share is tried on one of them.
func valuesFor(v *command.Verb, f cli.Flag) []string {
	shared := slices.Concat(command.AppFlags(), command.ServerFlags(), command.BaseFlags(), command.WaitFlags())
	isShared := slices.ContainsFunc(shared, func(s cli.Flag) bool { return s.Names()[0] == f.Names()[0] })
	own := slices.ContainsFunc(v.Flags, func(o cli.Flag) bool { return o.Names()[0] == f.Names()[0] })
	values := hostile
	if os.Getenv("PAAS_ALL_VALUES") == "" {
		values = nil
		for i := (len(v.Path()) + len(f.Names()[0])) % 3; i < len(hostile); i += 3 {
			values = append(values, hostile[i])
		}
	}
	if isShared && !(own && v.Needs < command.NeedsApp) && v.Path() != "config set" {
		values = few
	}
	if _, ok := f.(*cli.DurationFlag); ok {
		values = slices.Concat(values, []string{"-1s", "-0.5h", "9999999h", "1d", "5"})
	}
	return values
}
