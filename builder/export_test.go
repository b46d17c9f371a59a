package builder

import (
	"strings"
	"testing"
)

func TestOnlyACertainBaseIsStoredEarly(t *testing.T) {
	for _, c := range []struct{ dockerfile, bases, want string }{
		{"FROM node", "node", "node"},
		{"FROM node AS build\nFROM node", "node node", "node"},
		{"FROM golang AS build\nFROM debian", "golang debian", ""},
		{"FROM golang AS build\nFROM scratch", "golang", ""},
		{"FROM scratch", "", ""},
	} {
		if got := certainBase([]byte(c.dockerfile), strings.Fields(c.bases)); got != c.want {
			t.Errorf("%q: got %q", c.dockerfile, got)
		}
	}
}
