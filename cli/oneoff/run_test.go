package oneoff

import (
	"flag"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
)

// Values of paas run --env may contain commas.
func TestConfigValuesKeepTheirCommas(t *testing.T) {
	set := flag.NewFlagSet("run", flag.ContinueOnError)
	set.Var(cli.NewStringSlice("HOSTS=a,b", "A=1,B=2"), "env", "")
	got, err := (&command.Invocation{Context: cli.NewContext(&cli.App{}, set, nil)}).Variables()
	if err != nil || len(got) != 3 || got["HOSTS"] != "a,b" || got["A"] != "1" || got["B"] != "2" {
		t.Errorf("%+v, %v", got, err)
	}
}

// TestNextStepsAfterACommandThatIsNotThere: an image without ls may have no shell, so none is named.
func TestNextStepsAfterACommandThatIsNotThere(t *testing.T) {
	for _, c := range []struct {
		verb    *command.Verb
		args    []string
		command int // where it begins in args
		want    string
	}{
		{RunVerb(), []string{"ls", "-l"}, 0, "paas cp -a blog web.1:/PATH ."},
		{ExecVerb(), []string{"worker.2", "ls"}, 1, "paas cp -a blog worker.2:/PATH ."},
		{RunVerb(), []string{"ls | wc"}, 0, "paas run -a blog -- sh -c 'ls | wc'"},
		{ExecVerb(), []string{"web.1", "A=1", "rake"}, 1, "paas exec -a blog web.1 -- sh -c 'A=1 rake'"},
	} {
		in := &command.Invocation{Verb: c.verb, App: "blog", Args: c.args}
		e := notStarted(in, c.args[c.command:], "No such file or directory")
		if !strings.HasPrefix(e.Message, c.args[c.command]+" was not run") || !strings.HasSuffix(e.Hint, c.want) ||
			strings.Contains(e.Hint, "sh -c") != strings.Contains(c.want, "sh -c") {
			t.Errorf("%q: %s; %s", c.args, e.Message, e.Hint)
		}
	}
}

func TestParsePorts(t *testing.T) {
	for text, want := range map[string][2]int{"5432": {5432, 5432}, "15432:5432": {15432, 5432}, "0:80": {0, 80},
		"65535": {65535, 65535}} {
		if local, remote, err := parsePorts(text); err != nil || local != want[0] || remote != want[1] {
			t.Errorf("%s: %d %d %v", text, local, remote, err)
		}
	}
	for _, text := range []string{"", "0", "80:0", ":80", "80:", "65536", "-1", "+80", "0x10", "http", "1:2:3", "1.5"} {
		if _, _, err := parsePorts(text); err == nil {
			t.Errorf("%q is taken for a port", text)
		}
	}
}
