package apps

import (
	"context"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster/dotenv"
)

// TestExportedValuesAreReadBack by config import, and by a shell.
func TestExportedValuesAreReadBack(t *testing.T) {
	sh, err := exec.LookPath("sh")
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	rapid.Check(t, func(t *rapid.T) {
		value := strings.Join(rapid.SliceOfN(rapid.SampledFrom([]string{"'", `"`, `\`, "$", "`", "$(id)", "!", "#", " ", "\n", "\t", "=", "é", "a", "n", "${HOME}", "\r"}), 0, 8).Draw(t, "parts"), "")
		value = regexp.MustCompile(`\r+\n`).ReplaceAllString(value, "\n") // import reads Windows line ends as plain ones, and the command warns
		got, _, err := dotenv.Parse("export KEY=" + exported(value) + "\n")
		if err != nil || got["KEY"] != value {
			t.Fatalf("%q is read as %q, %v", value, got["KEY"], err)
		}
		all = append(all, value)
	})
	var script strings.Builder
	for _, value := range all {
		script.WriteString("export KEY=" + exported(value) + "\nprintf '%s\\0' \"$KEY\"\n")
	}
	cmd := exec.CommandContext(context.Background(), sh)
	cmd.Stdin = strings.NewReader(script.String())
	out, err := cmd.Output()
	if want := strings.Join(all, "\x00") + "\x00"; err != nil || string(out) != want {
		t.Errorf("the shell read %q, %v, want %q", out, err, want)
	}
}
