package site

import (
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/iotest"

	"paas/internal/testutil/fixture"
)

func TestPagesKeepTheirOwnCharset(t *testing.T) {
	h := newStaticHandler(fixture.Root(t, map[string]string{
		"plain.html": "<p>hi", "utf8.html": "<p>caf\u00e9", "legacy.html": "<meta charset=\"windows-1252\"><p>Caf\xe9",
		"utf16.html": "\xff\xfe<\x00p\x00>\x00",
		"legacy.txt": "caf\xe9", "utf8.txt": "caf\u00e9", "legacy.css": "@charset \"iso-8859-1\"; a{content:\"\xe9\"}",
		"legacy.png": "\x89PNG", "data.json": "{\"a\":\"\u00e9\"}",
		"zipped.html": "<p>Caf\xe9", "zipped.html.gz": "\x1f\x8b", "alone.html.gz": "\x1f\x8b",
	}).FS(), slog.New(slog.DiscardHandler))
	for name, want := range map[string]string{
		"plain.html": "text/html; charset=utf-8", "utf8.html": "text/html; charset=utf-8", "legacy.html": "text/html",
		"utf16.html": "text/html",
		"legacy.txt": "text/plain", "utf8.txt": "text/plain; charset=utf-8", "legacy.css": "text/css",
		"legacy.png": "image/png", "data.json": "application/json",
		"zipped.html": "text/html", "alone.html": "text/html; charset=utf-8",
	} {
		if got := get(h, "/"+name, "Accept-Encoding", "gzip").Header.Get("Content-Type"); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

func TestUTF8IsValidatedAcrossWrites(t *testing.T) {
	for text, want := range map[string]bool{"": true, "caf\u00e9 \u20ac \U0001f680": true, "caf\xe9": false,
		"caf\xe9 x": false, "\xf0\x9f\x9a": false, "\x80": false, "\xff\xfea": false} {
		j := &utf8Validator{}
		if _, err := io.Copy(j, iotest.OneByteReader(strings.NewReader(text))); err != nil || j.ok() != want {
			t.Errorf("%q: %v, %v", text, j.ok(), err)
		}
	}
}
