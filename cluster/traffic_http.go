package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster/format"
)

// Defaults and limits of TrafficRules.
const (
	DefaultTimeout     = 30 * time.Second // Heroku's H12
	DefaultIdleTimeout = 55 * time.Second // Heroku's rolling window
	MaxTimeout         = time.Hour
	MaxConnections     = 1_000_000
	maxBodyBytes       = 1 << 40
	maxHeaders         = 20
	maxHeaderBytes     = 8 << 10 // of all headers together
)

// RouterLevel returns the lowest feature level of a router that applies all of t, or 0. t may be nil.
func (t *TrafficRules) RouterLevel() int {
	if t != nil && t.hasClientRules() {
		return LevelClientRules
	}
	if t != nil && (t.SignIn || len(t.Except) > 0 || len(t.HTTPSettings()) > 0) {
		return LevelRouting
	}
	return 0
}

// HTTPSettings returns the name and value of each timeout, limit and header that is set, as paas traffic set takes them.
func (t TrafficRules) HTTPSettings() (all [][2]string) {
	if t.Timeout != 0 {
		all = append(all, [2]string{"timeout", format.Duration(t.Timeout)})
	}
	if t.IdleTimeout != 0 {
		all = append(all, [2]string{"idle-timeout", format.Duration(t.IdleTimeout)})
	}
	if t.MaxBodyBytes != 0 {
		all = append(all, [2]string{"max-body", formatBodySize(t.MaxBodyBytes)})
	}
	if t.MaxConnections != 0 {
		all = append(all, [2]string{"max-connections", strconv.Itoa(t.MaxConnections)})
	}
	if t.LogAddress != LogFullAddress {
		all = append(all, [2]string{"log-address", string(t.LogAddress)})
	}
	for _, line := range t.Headers {
		all = append(all, [2]string{"header", line})
	}
	return all
}

// HTTPSetting returns the values that HTTPSettings has for a name, one per line.
func (t TrafficRules) HTTPSetting(name string) string {
	var values []string
	for _, s := range t.HTTPSettings() {
		if s[0] == name {
			values = append(values, s[1])
		}
	}
	return strings.Join(values, "\n")
}

func (t *TrafficRules) validateHTTP() error {
	_, timeout := ParseTimeout("timeout", t.HTTPSetting("timeout"))
	_, idle := ParseTimeout("idle-timeout", t.HTTPSetting("idle-timeout"))
	_, body := ParseBodySize(t.HTTPSetting("max-body"))
	_, connections := ParseConnections(t.HTTPSetting("max-connections"))
	headers, err := ParseHeaders(t.Headers)
	if err == nil && !slices.Equal(headers, t.Headers) {
		err = Invalid("header", "the headers are not in canonical form").WithHint("write each as NAME: VALUE")
	}
	return cmp.Or(timeout, idle, body, connections, err)
}

// ParseTimeout parses the value of the setting with a name. Like the other parsers here, it returns 0 for "".
func ParseTimeout(name, text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if text != "" && (err != nil || d < time.Second || d > MaxTimeout) {
		return 0, Invalid(name, "%s %s is not valid", name, Quote(text)).Because("it must be a duration from 1s to 1h, such as 90s or 5m")
	}
	return d, nil
}

// ParseBodySize parses a limit such as "10M", and rounds it down to whole KiB.
func ParseBodySize(text string) (int64, error) {
	n, ok := ParseBytes(text)
	if text != "" && (!ok || n < 1<<10 || n > maxBodyBytes) {
		return 0, Invalid("max-body", "max-body %s is not valid", Quote(text)).Because("it must be a size from 1K to 1T, such as 10M")
	}
	if n >= 8<<30 {
		return n &^ (1<<20 - 1), nil // ParseBytes takes only 7 digits
	}
	return n &^ (1<<10 - 1), nil
}

func formatBodySize(n int64) string {
	for i, unit := range "GMK" {
		if size := int64(1) << (30 - 10*i); n%size == 0 {
			return fmt.Sprintf("%d%c", n/size, unit)
		}
	}
	return strconv.FormatInt(n, 10)
}

// ParseConnections parses a limit of long-lived connections.
func ParseConnections(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if text != "" && (err != nil || n < 1 || n > MaxConnections) {
		return 0, Invalid("max-connections", "max-connections %s is not valid", Quote(text)).
			Because("it must be a number from 1 to %d", MaxConnections)
	}
	return n, nil
}

const (
	framingHeaders = "connection content-encoding content-length content-range keep-alive proxy-connection te trailer transfer-encoding upgrade"
	varyingHeaders = "alt-svc content-type date etag location set-cookie vary x-request-id x-router-error"
)

var headerNameRE = Pattern("^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$") // a token: RFC 9110, 5.6.2

// ParseHeaders checks response headers, and returns each as "Name: value".
func ParseHeaders(lines []string) (all []string, err error) {
	for _, line := range lines {
		name, value, _ := strings.Cut(line, ":")
		value = strings.Trim(value, " ")
		bad := Invalid("header", "header %s is not valid", Quote(line))
		switch lower := strings.ToLower(name); {
		case strings.ContainsFunc(line, func(c rune) bool { return c < ' ' || c > '~' }):
			return nil, bad.Because("it must be one line of printable ASCII")
		case !headerNameRE().MatchString(name) || value == "":
			return nil, bad.Because("it must be a name, a colon and a value, such as X-Frame-Options: DENY")
		case slices.Contains(strings.Fields(framingHeaders), lower):
			return nil, bad.Because("%s frames the message, so a fixed value would break responses", name)
		case slices.Contains(strings.Fields(varyingHeaders), lower):
			return nil, bad.Because("%s depends on the response, so only the app or the router can set it", name)
		}
		all = append(all, name+": "+value)
	}
	if len(all) > maxHeaders || len(strings.Join(all, "")) > maxHeaderBytes {
		return nil, Invalid("header", "there are too many response headers").
			Because("the limits are %d headers and %d KiB", maxHeaders, maxHeaderBytes>>10)
	}
	return all, nil
}

// MergeHeaders returns headers with those of changes, which replace all of the same name. "Name:" only removes them.
func MergeHeaders(headers, changes []string) []string {
	nameOf := func(line string) string { name, _, _ := strings.Cut(line, ":"); return strings.ToLower(name) }
	all := slices.DeleteFunc(slices.Clone(headers), func(old string) bool {
		return slices.ContainsFunc(changes, func(line string) bool { return nameOf(line) == nameOf(old) })
	})
	for _, line := range changes {
		removes := func(old string) bool { return strings.EqualFold(strings.TrimRight(line, " "), nameOf(old)+":") }
		if !slices.ContainsFunc(headers, removes) {
			all = append(all, line)
		}
	}
	return all
}
