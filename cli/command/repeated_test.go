package command

import (
	"context"
	"io"
	"slices"
	"testing"

	"github.com/urfave/cli/v2"

	"paas/cli/display"
	"paas/cluster"
)

// withRepeatedFlag returns an invocation that has the flag --x once for each text.
func withRepeatedFlag(t *testing.T, texts ...string) *Invocation {
	t.Helper()
	var in *Invocation
	app := &cli.App{DisableSliceFlagSeparator: true, Flags: []cli.Flag{&cli.StringSliceFlag{Name: "x"}},
		Action: func(c *cli.Context) error {
			in = &Invocation{Context: c}
			return nil
		}}
	line := []string{"paas"}
	for _, text := range texts {
		line = append(line, "--x="+text)
	}
	if err := app.Run(line); err != nil {
		t.Fatal(err)
	}
	return in
}

func TestCommasBelongToValuesThatMakeNoSenseInParts(t *testing.T) {
	for _, c := range []struct{ given, want []string }{
		{[]string{"ops=operator"}, []string{"ops=operator"}},
		{[]string{"ops=operator, devs=developer@blog", "x=viewer"}, []string{"ops=operator", "devs=developer@blog", "x=viewer"}},
		{[]string{"cn=ops,ou=teams,dc=example,dc=com=operator", "devs=viewer"},
			[]string{"cn=ops,ou=teams,dc=example,dc=com=operator", "devs=viewer"}},
		{[]string{"Admins, Europe=owner"}, []string{"Admins, Europe=owner"}},
	} {
		groups, err := FlagValues(withRepeatedFlag(t, c.given...), "x", cluster.ParseGroupRole)
		var got []string
		for _, g := range groups {
			got = append(got, g.String())
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%q: %q, %v", c.given, got, err)
		}
	}
	if _, err := FlagValues(withRepeatedFlag(t, "a=viewer,b"), "x",
		cluster.ParseGroupRole); cluster.KindOf(err) != cluster.KindInvalid {
		t.Errorf("a value that is none: %v", err)
	}
	if got := withRepeatedFlag(t, "a, b", "c").StringSlice("x"); !slices.Equal(got, []string{"a", "b", "c"}) {
		t.Errorf("%q", got)
	}
}

func TestARepeatableFlagWithAnAliasKeepsInvalidUTF8(t *testing.T) {
	var got []string
	root := &Verb{Name: "paas", Verbs: []*Verb{{Name: "apply", Flags: []cli.Flag{&cli.StringSliceFlag{Name: "file", Aliases: []string{"f"}}},
		Run: func(_ context.Context, in *Invocation) error {
			got = in.StringSlice("file")
			return nil
		}}}}
	none := func(string) string { return "" }
	p := &Program{Root: root, Env: none, Out: display.NewOutput(io.Discard, io.Discard, none)}
	line, err := Parse(root, []string{"apply", "-f", "caf\xe9.yaml", "--file", "b.yaml"})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.dispatch(t.Context(), line); err != nil || !slices.Equal(got, []string{"caf\xe9.yaml", "b.yaml"}) {
		t.Errorf("got %q, %v", got, err)
	}
}
