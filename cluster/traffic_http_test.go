package cluster

import (
	"slices"
	"strings"
	"testing"
)

func TestBadHeadersAreRefusedWithTheRule(t *testing.T) {
	for line, want := range map[string]string{
		"A: b\r\nC: d": "one line", "A: b\n": "one line", "A: é": "ASCII", "A": "a colon", "A:": "a value", "A b: c": "a name",
		":status: 200": "a name", "Content-Length: 0": "frames", "TRANSFER-ENCODING: chunked": "frames", "Set-Cookie: a=b": "depends",
		"A: " + strings.Repeat("x", 9000): "8 KiB",
	} {
		if _, err := ParseHeaders([]string{line}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30q: got %v, want %q", line, err, want)
		}
	}
}

func TestMergeHeadersReplacesAndRemovesByName(t *testing.T) {
	got := MergeHeaders([]string{"A: 1", "B: 1", "C: 1"}, []string{"a: 2", "b:", "D: img-src data:"})
	if !slices.Equal(got, []string{"C: 1", "a: 2", "D: img-src data:"}) {
		t.Errorf("got %q", got)
	}
}

func FuzzHTTPSettingsThatParseAreValid(f *testing.F) {
	for _, seed := range []string{"1s", "999ms", "1h", "61m", "-5s", "1.5K", "999.999G", "9999999T", "0", "7", "A:b", "A: b\nC: d"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var rules TrafficRules
		rules.Timeout, _ = ParseTimeout("timeout", text)
		rules.MaxBodyBytes, _ = ParseBodySize(text)
		rules.MaxConnections, _ = ParseConnections(text)
		rules.Headers, _ = ParseHeaders([]string{text})
		if err := rules.Validate(); err != nil || strings.ContainsAny(rules.HTTPSetting("header"), "\r\n\x00") {
			t.Errorf("%+v: %v", rules, err)
		}
	})
}
