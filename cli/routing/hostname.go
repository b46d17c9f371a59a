package routing

import (
	"net/url"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"

	"paas/api"
	"paas/cluster"
)

// ParseHost normalizes a host name. It accepts a URL copied from a browser, upper case, and internationalized names
// ("müller.example"). It returns "" for "", which stands for an absent flag.
func ParseHost(text string) (cluster.Hostname, error) {
	name := strings.TrimSpace(text)
	if strings.Contains(name, "/") {
		if !strings.Contains(name, "://") {
			name = "https://" + name
		}
		u, err := url.Parse(name)
		if err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" {
			return "", cluster.Invalid("host", "invalid domain %q", api.OneLine(text)).
				WithHint("use a name such as shop.example.com")
		}
		if u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "" || u.User != nil ||
			u.Port() != "" && u.Port() != "443" && u.Port() != "80" {
			return "", cluster.Invalid("host", "%s is a URL, not a domain", api.OneLine(u.Redacted())).
				Because("a domain covers all paths, on ports 80 and 443").
				WithHint("to use the whole domain: " + api.OneLine(u.Hostname()))
		}
		name = u.Hostname()
	}
	rest, wildcard := strings.CutPrefix(strings.ToLower(strings.TrimSuffix(name, ".")), "*.")
	if strings.ContainsFunc(rest, func(r rune) bool { return r >= utf8.RuneSelf }) {
		encoded, err := idna.Lookup.ToASCII(rest)
		if err != nil {
			return "", cluster.Invalid("host", "invalid domain %q", api.OneLine(text)).Because("%v", err)
		}
		rest = encoded
	}
	if rest == "" && text != "" {
		return "", cluster.Invalid("host", "invalid domain %q", api.OneLine(text)).
			WithHint("use a name such as shop.example.com")
	}
	if wildcard {
		rest = "*." + rest
	}
	return cluster.Hostname(rest), nil
}
