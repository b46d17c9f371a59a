package command

import (
	"fmt"
	"testing"
)

func TestBrowserOfEachSystem(t *testing.T) {
	for _, c := range []struct{ goos, variable, want string }{
		{"darwin", "", "[[open]]"},
		{"windows", "", "[[rundll32 url.dll,FileProtocolHandler]]"},
		{"linux", "", "[]"},
		{"linux", "WAYLAND_DISPLAY", "[[xdg-open] [open] [sensible-browser]]"},
		{"darwin", "BROWSER", "[[set] [open]]"},
	} {
		env := func(name string) string { return map[string]string{c.variable: "set"}[name] }
		if got := fmt.Sprint(browsers(c.goos, env)); got != c.want {
			t.Errorf("%s with %q: %s, want %s", c.goos, c.variable, got, c.want)
		}
	}
}
