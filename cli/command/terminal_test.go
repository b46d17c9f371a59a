package command

import (
	"bytes"
	"strings"
	"testing"

	"paas/api/mesh"
)

// What the engine's init says of a command that it cannot start is ours to say.
func TestMissingCommandGetsAnExplanation(t *testing.T) {
	for name, c := range map[string]struct{ said, missing, shown string }{
		"a pipe":         {"[FATAL tini (7)] exec nonsense failed: No such file or directory\n", "No such file or directory", ""},
		"a terminal":     {"[FATAL tini (7)] exec nonsense failed: Permission denied\r\n", "Permission denied", ""},
		"a replica":      {"paas: nonsense: command not found in the image\r\n", "No such file or directory", ""},
		"no program":     {"paas: /etc/passwd: command not executable\r\n", "Permission denied", ""},
		"something else": {"[FATAL tini (7)] exec is what I print\n", "", "[FATAL tini (7)] exec is what I print\n"},
	} {
		var out bytes.Buffer
		tm := &Terminal{out: &out, err: &out}
		if err := tm.Send(t.Context(), mesh.Frame{Kind: mesh.FrameStderr, Data: []byte(c.said)}); err != nil ||
			tm.Missing != c.missing || out.String() != c.shown {
			t.Errorf("%s: missing %q, shown %q, %v", name, tm.Missing, out.String(), err)
		}
	}
	parts := &Terminal{}
	for _, said := range []string{"[FATAL tini (7)] ", "exec nonsense failed: No such file or directory", "\n"} {
		if err := parts.Send(t.Context(), mesh.Frame{Kind: mesh.FrameStderr, Data: []byte(said)}); err != nil {
			t.Fatal(err)
		}
	}
	if parts.Missing == "" {
		t.Error("words that came in parts were not understood")
	}
	var out bytes.Buffer
	tm := &Terminal{out: &out, err: &out}
	for _, said := range []string{"hello\n", "[FATAL tini (7)] exec x failed: No such file\n"} {
		if err := tm.Send(t.Context(), mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(said)}); err != nil {
			t.Fatal(err)
		}
	}
	if tm.Missing != "" || !strings.Contains(out.String(), "tini") {
		t.Errorf("a program's own words were taken for the init's: %q", out.String())
	}
}

func TestTheCodeOfAFrameTellsThatACommandDidNotStart(t *testing.T) {
	for code, want := range map[int]string{0: "", mesh.ExitNotFound: "No such file or directory", mesh.ExitNotExecutable: "Permission denied"} {
		var out bytes.Buffer
		tm := &Terminal{out: &out, err: &out}
		err := tm.Send(t.Context(), mesh.Frame{Kind: mesh.FrameStderr, Data: []byte("any words\n"), Code: code})
		if err != nil || tm.Missing != want || (out.Len() > 0) != (code == 0) {
			t.Errorf("code %d: missing %q, shown %q, %v", code, tm.Missing, out.String(), err)
		}
	}
}
