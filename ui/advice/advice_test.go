package advice

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paas/cluster"
)

func markdown(parts []Part) (text string) {
	for _, p := range parts {
		if p.Address != "" {
			p.Text = "[" + p.Text + "](" + p.Address + ")"
		}
		text += p.Text
	}
	return text
}

func TestFixesNamePagesAndFields(t *testing.T) {
	run, see, flags := cluster.NewFix, cluster.Details, cluster.FlagFix
	omit := func(name string) cluster.Fix { return new(cluster.Error).WithoutFlag(name).AllFixes()[0] }
	for _, c := range []struct {
		fix  cluster.Fix
		want string
	}{
		{see("fix it", "paas events -a shop"), "fix it; see [the Audit log page](/events)"},
		{run("detach it", "paas volumes detach data -a shop"), "detach it: open [the Volumes page](/apps/shop/volumes)"},
		{run("for example", "paas traffic block /wp-admin"), "for example: paas traffic block /wp-admin"},
		{run("to resume it", "paas databases fail-over db --resume"), "to resume it: open [the database's Plan page](/apps/db/plan)"},
		{see("", "paas source -p my_shop"), "see [the project's Source page](/projects/my_shop/source)"},
		{see("", "paas logs -a ../x"), "see the Logs page"},
		{see("", "paas help metrics store"), "see [the manual](/manual?q=metrics+store)"},
		{run("remove it", "paas nodes remove n1 --force"), "remove it: open [“Cluster” in the manual](/manual/cluster)"},
		{see("", "paas logs --app=shop"), "see [the Logs page](/apps/shop/logs)"},
		{see("", "paas logs -a APP"), "see the Logs page"},
		{see("", "paas databases info ARG"), "see the database's Overview page"},
		{see("", "paas projects info my_shop"), "see [the project's Overview page](/projects/my_shop)"},
		{see("", "paas nodes disk n1.example.com"), "see [the node's page](/nodes/n1.example.com)"},
		{see("", "paas tasks watch 0a1b"), "see [the task's page](/tasks/0a1b)"},
		{see("", "paas config set A=1 -p shop"), "see [the project's Variables page](/projects/shop/config)"},
		{run("run it", "paas run -- ls -a data"), "run it: open the One-off jobs page"},
		{run("look", "git status"), "look: git status"},
		{run("try", "paas newer"), "try: paas newer"},
		{flags("pass it", "token=-"), "pass it: use the access token field"},
		{flags("for example", "rate=20/s"), "for example: 20/s"},
		{flags("for example", "min=0", "idle=10m"), "for example: 0 in the minimum field and 10m in the idle time field"},
		{flags("to replace its value", "replace"), "to replace its value: select “Replace the variable”"},
		{flags("choose one", "node=NODE"), "choose one"},
		{omit("connections"), "leave the connections field empty"},
		{omit("sync"), ""},
	} {
		if got := markdown(Of(cluster.Fixes{c.fix})); got != c.want {
			t.Errorf("%q:\n got %q\nwant %q", c.fix, got, c.want)
		}
		all := cluster.Fixes{cluster.Details("", "paas events"), c.fix}
		if got, want := Text("web: "+c.fix.String(), all), "web: "+Plain(Of(all[1:])); c.fix.Command != "" && got != want {
			t.Errorf("%q as a warning:\n got %q\nwant %q", c.fix, got, want)
		}
	}
}

func TestTextWithoutItsFixIsKept(t *testing.T) {
	other := cluster.Fixes{cluster.Details("", "paas events -a web")}
	for _, text := range []string{"", "it failed: paas sets PORT", "see: paas events -a web2", "deploy it: git push paas main"} {
		if got := markdown(Of((&cluster.Error{Hint: text}).AllFixes())); got != text || Text(text, other) != text {
			t.Errorf("%q became %q and %q", text, got, Text(text, other))
		}
	}
}

func TestTheCommandsOfAlertsHavePlaces(t *testing.T) {
	for _, r := range cluster.DefaultAlertRules() {
		labels := map[string]string{"app": "shop", "process": "report", "project": "shop", "node": "n1"}
		if got := Text(r.Fill(labels, "2"), r.FixFor(labels).List()); strings.Contains(got, "paas ") {
			t.Errorf("%s shows a command: %s", r.Name, got)
		}
	}
}

// A fix with a new command needs a row in places.
func TestEveryCommandOfAFixHasAPlace(t *testing.T) {
	command := regexp.MustCompile(`(?:Fix|Details|offer)\(.*?,\s+"paas ([a-z][^"]*)`)
	fixes := 0
	for _, dir := range strings.Fields("api builder cluster project scheduler server services store") {
		err := filepath.WalkDir("../../"+dir, func(file string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
				return err
			}
			source, err := os.ReadFile(file)
			for _, m := range command.FindAllStringSubmatch(string(source), -1) {
				fixes++
				if _, ok := pageOf(cluster.Fix{Command: "paas " + m[1]}.Line()); !ok {
					t.Errorf("%s: paas %s has no page", file, m[1])
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if fixes < 200 {
		t.Errorf("only %d fixes were found", fixes)
	}
}

func FuzzLinksStayInTheDashboard(f *testing.F) {
	for _, command := range []string{"paas logs -a //example.com", "paas help ?&", "paas link"} {
		f.Add(command)
	}
	f.Fuzz(func(t *testing.T, command string) {
		for _, p := range Of(cluster.Fixes{{Command: command}}) {
			if p.Address != "" && (p.Address[0] != '/' || strings.Contains(p.Address, "//")) {
				t.Errorf("a link leads to %q", p.Address)
			}
		}
	})
}

func TestAlternativesOnOnePageShareTheirLink(t *testing.T) {
	got := markdown(Of(cluster.Fixes{cluster.NewFix("choose another variable", "paas links add shop db --as NAME"),
		cluster.NewFix("or replace its value", "paas links add shop db --replace"), cluster.NewFix("or look", "paas events")}))
	const want = "choose another variable, or replace its value: open [the app's Databases page](/apps/shop/databases)\n" +
		"or look: open [the Audit log page](/events)"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
