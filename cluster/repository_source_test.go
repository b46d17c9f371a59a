package cluster

import (
	"strings"
	"testing"
)

var sourceURLs = map[string]string{ // "" is invalid
	"https://git.example.com/team/shop.git":           "https://git.example.com/team/shop.git",
	"HTTPS://Git.Example.com:443/Team/shop/":          "https://git.example.com/Team/shop",
	"http://[::1]:3000/a/b":                           "http://[::1]:3000/a/b",
	"https://git.example.com/My%20Team/_git/a":        "https://git.example.com/My%20Team/_git/a",
	"git@git.example.com:team/shop.git":               "ssh://git@git.example.com/team/shop.git",
	"ssh://git@git.example.com:2222/~ann/a.git":       "ssh://git@git.example.com:2222/~ann/a.git",
	"https://hunter2@git.example.com/a.git":           "",
	"https://ann:hunter2@git.example.com/a.git":       "",
	"ssh://ann:hunter2@git.example.com/a.git":         "",
	"https://git.example.com/a.git?key=hunter2":       "",
	"https://git.example.com/a.git#main":              "",
	"https://git.example.com":                         "",
	"https://git.example.com:0/a":                     "",
	"https://git.example.com:65536/a":                 "",
	"https://git.example.com/a/../b":                  "",
	"https://git.example.com/a%0Ab":                   "",
	"ssh://git.example.com/it's":                      "",
	"ssh://-option/a":                                 "",
	"file:///srv/a.git":                               "",
	"git.example.com/team/shop":                       "",
	"https://example.com/" + strings.Repeat("a", 500): "",
}

func TestParseSourceURL(t *testing.T) {
	for text, want := range sourceURLs {
		u, err := ParseSourceURL(text)
		switch {
		case want == "" && (KindOf(err) != KindInvalid || strings.Contains(err.Error(), "hunter2")):
			t.Errorf("%s: got %v, %v; want an error without the secret", text, u, err)
		case want != "" && (err != nil || u.String() != want):
			t.Errorf("%s: got %v, %v; want %s", text, u, err, want)
		}
	}
}

func FuzzParseSourceURL(f *testing.F) {
	for text := range sourceURLs {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		u, err := ParseSourceURL(text)
		if err != nil {
			return
		}
		again, err := ParseSourceURL(u.String())
		if _, hasPassword := u.User.Password(); err != nil || again.String() != u.String() || hasPassword || strings.ContainsAny(u.Path, "'\\\n") {
			t.Fatalf("%q became %q, then %v, %v", text, u, again, err)
		}
	})
}
