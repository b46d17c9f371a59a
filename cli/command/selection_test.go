package command

import (
	"flag"
	"testing"

	"github.com/urfave/cli/v2"
)

func TestASuggestedCommandKeepsTheRemoteAndTheContext(t *testing.T) {
	scale := &Verb{Name: "scale", Needs: NeedsApp, Takes: ZeroOrMore}
	root := (&Verb{Verbs: []*Verb{scale, {Name: "nodes", Needs: NeedsServer}}}).Adopt()
	flags := flag.NewFlagSet("scale", flag.ContinueOnError)
	flags.String("remote", "staging", "")
	flags.String("context", "eu", "")
	in := &Invocation{Program: &Program{Root: root}, Context: cli.NewContext(&cli.App{}, flags, nil), Verb: scale}
	for line, want := range map[string]string{
		"paas scale web=2":         "paas scale web=2 -r staging -c eu",
		"paas scale 'a -b'":        "paas scale 'a -b' -r staging -c eu",
		"paas scale web=2 -a blog": "paas scale web=2 -a blog -c eu",
		"paas nodes":               "paas nodes -c eu",
	} {
		if got := in.addSelection(line); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
