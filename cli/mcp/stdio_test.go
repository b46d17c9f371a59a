package mcp

import (
	"io"
	"strings"
	"testing"
)

func TestALineThatIsNoMessageGetsAnErrorAndTheSessionContinues(t *testing.T) {
	const ping = `{"jsonrpc":"2.0","id":1,"method":"ping"}`
	var responses strings.Builder
	passed, err := io.ReadAll(newStdio(strings.NewReader("hello\n\n"+ping+"\r\n5\n[]\n{\"id\":\n["+ping+"]\n"+ping), &responses))
	if want := ping + "\n[" + ping + "]\n" + ping + "\n"; err != nil || string(passed) != want {
		t.Errorf("the SDK reads %q, %v; want %q", passed, err, want)
	}
	if got := responses.String(); strings.Count(got, "-32700") != 2 || strings.Count(got, "-32600") != 2 || strings.Count(got, "\n") != 4 {
		t.Errorf("the client gets:\n%s", got)
	}
}

func FuzzStdioPassesOnlyMessages(f *testing.F) {
	f.Add("{\"jsonrpc\":\"2.0\",\"method\":\"ping\"}\nnull\n")
	f.Fuzz(func(t *testing.T, input string) {
		passed, err := io.ReadAll(newStdio(strings.NewReader(input), io.Discard))
		for line := range strings.Lines(string(passed)) {
			if code, _ := rejection([]byte(line)); code != 0 || err != nil {
				t.Fatalf("%q was passed on: %v", line, err)
			}
		}
	})
}
