package command

import (
	"slices"
	"testing"

	"github.com/urfave/cli/v2"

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
