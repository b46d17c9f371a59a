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
