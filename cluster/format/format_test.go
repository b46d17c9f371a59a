package format

import (
	"testing"
	"time"
)

func TestCountUsesThePlural(t *testing.T) {
	for _, c := range []struct {
		n          int
		noun, want string
	}{{0, "file", "0 files"}, {1, "process", "1 process"}, {2, "one-off process", "2 one-off processes"}} {
		if got := Count(c.n, c.noun); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestDurationsAreShownAsTheyAreTyped(t *testing.T) {
	for _, text := range []string{"30s", "5m", "10m", "1h", "10h", "1h30m", "1m30s", "1h0m30s", "24h", "0s"} {
		d, err := time.ParseDuration(text)
		if got := Duration(d); err != nil || got != text {
			t.Errorf("%s is shown as %s (%v)", text, got, err)
		}
	}
}

func TestShellQuoteEscapesQuotes(t *testing.T) {
	if got, want := ShellQuote("it's $HOME"), `'it'\''s $HOME'`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
