package logs

import "testing"

func TestLevelOf(t *testing.T) {
	for text, want := range map[string]string{
		`{"time":"2026-01-02","level":"ERROR","msg":"no"}`: "error",
		`time=2026-01-02 level=warning msg="slow"`:         "warn",
		`{"severity": "Debug", "message": "x"}`:            "debug",
		"2026-01-02 10:11:12 ERROR [main] it broke":        "error",
		"[WARN] disk":                           "warn",
		"FATAL: password authentication failed": "error",
		"GET / 200 in 3 ms, no error":           "info",
		"the level of the river rises":          "info",
		"ERRORS_TOTAL 0":                        "info",
		"":                                      "info",
		`{"msg":"level of detail"}`:             "info",
		"INFO started":                          "info",
		"DEBUG sql: select 1":                   "debug",
	} {
		if got := levelOf(text); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}
