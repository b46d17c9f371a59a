package yamlfile

import (
	"errors"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestInputBeyondALimitIsRefusedCheaply(t *testing.T) {
	longPrefix := "%TAG ! " + strings.Repeat("x", 1<<17) + "\n--- [" + strings.Repeat("!a 1,", 20_000) + "]"
	for name, c := range map[string]struct{ text, want string }{
		"many keys":      {strings.Repeat("a: 1\n", 10_000), "2000 keys"},
		"duplicates":     {strings.Repeat("a: 1\n", maxKeys), "duplicate keys"},
		"aliased":        {"a: &a {" + strings.Repeat("k, ", 30) + "}\nb: [" + strings.Repeat("*a, ", 1000) + "]", "duplicate keys"},
		"4 MiB of keys":  {"{" + strings.Repeat("a,", 2<<20) + "}", "separators"},
		"4 MiB of items": {strings.Repeat("-\n", 2<<20), "separators"},
		"comments":       {strings.Repeat("#\n\n", 1<<20), "separators"},
		"most parsed":    {"{" + strings.Repeat("a,", maxIndicators-1) + "}", "values"},
		"documents":      {strings.Repeat("---\n", maxIndicators), "values"},
		"cycle":          {"&a [*a]", "refer to themselves"},
		"deep":           {strings.Repeat("[", 9000) + strings.Repeat("]", 9000), "levels deep"},
		"hidden prefix":  {"# %TAG !\u0085" + longPrefix, "%TAG"},
		"UTF-16 prefix":  {"\xff\xfe" + strings.Join(strings.Split(longPrefix, ""), "\x00") + "\x00", "%TAG"},
		"directives":     {strings.Repeat("%TAG !a! x\n", 100_000) + "--- a", "%TAG"},
		"tag prefix":     {longPrefix, "%TAG"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		began := time.Now()
		limit, _ := errors.AsType[LimitError](Decode(c.text, new(any)))
		runtime.ReadMemStats(&after)
		allocatedMiB := (after.TotalAlloc - before.TotalAlloc) >> 20
		if !strings.Contains(string(limit), c.want) || allocatedMiB > 256 {
			t.Errorf("%s: got %q after %d MiB", name, limit, allocatedMiB)
		}
		t.Log(name, time.Since(began), allocatedMiB, "MiB")
	}
}

func TestATagDirectiveIsAccepted(t *testing.T) {
	var got map[string]string
	if err := Decode("%TAG !y! tag:yaml.org,2002:\n---\nport: !y!str 80\n", &got); err != nil || got["port"] != "80" {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestOneDuplicateIsReportedWithItsLine(t *testing.T) {
	if err := Decode("a: 1\na: 2\n", new(any)); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("got %v", err)
	}
}

// FuzzParse checks that the indicators bound the parser's work.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"", "{a, b}", "- - ? a\n---\n[a: b, ? c]", "a: &a [1]\nb: *a"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		roots, _ := Parse(text)
		sizes := Sizes{}
		for _, root := range roots {
			sizes.Of(root)
		}
		if len(sizes) > 3*countIndicators(text)+1 {
			t.Errorf("%d nodes from %d indicators", len(sizes), countIndicators(text))
		}
	})
}
