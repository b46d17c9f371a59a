package cluster

import (
	"cmp"
	"net/netip"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster/format"
)

// TrafficRules determine which requests routers forward to an app. The zero value forwards all. A value is never
// modified once an app has it.
type TrafficRules struct {
	// User is the user name for basic authentication, or "" if the app is open to all.
	User string `json:"user,omitempty"`
	// PasswordHash is a hash from package identity. Routers get it as Route.PasswordHash.
	PasswordHash string `json:"-" cbor:"password_hash,omitempty"`
	// Allow and Deny list client prefixes such as 192.0.2.0/24. If Allow is not empty, only its addresses are admitted.
	// Addresses in Deny never are.
	Allow []string `json:"allow,omitempty"`
	Deny  []string `json:"deny,omitempty"`
	// DenyAgents lists texts that a User-Agent must not contain, and DenyPaths the path prefixes that the app must not
	// receive. Both ignore case.
	DenyAgents []string `json:"deny_agents,omitempty"`
	DenyPaths  []string `json:"deny_paths,omitempty"`
	// LogAddress is how much of a client's address the request log has.
	LogAddress AddressLogging `json:"log_address,omitempty"`
	// Rate limits the requests of each client address. The zero Rate means no limit.
	Rate Rate `json:"rate,omitzero"`
	// Sticky sends a browser to the same replica for as long as that replica serves.
	Sticky bool `json:"sticky,omitempty"`
	// Uncached turns the routers' cache off, so that every request reaches a replica.
	Uncached bool `json:"uncached,omitempty"`
	// Cached lets routers store every response that is marked for shared caches. By default they store only the files
	// of static sites and responses marked public and immutable. It is stored from LevelRecovery on.
	Cached bool `json:"cached,omitempty"`

	// Timeout limits the time from the end of a request to the start of its response, and IdleTimeout a pause in either.
	// 0 means DefaultTimeout and DefaultIdleTimeout.
	Timeout     time.Duration `json:"timeout_ns,omitempty"`
	IdleTimeout time.Duration `json:"idle_timeout_ns,omitempty"`
	// MaxBodyBytes limits the body of a request; 0 means no limit.
	MaxBodyBytes int64 `json:"max_body_bytes,omitempty"`
	// MaxConnections limits the WebSockets and event streams on each router; 0 leaves that to the router.
	MaxConnections int `json:"max_connections,omitempty"`
	// Headers are added to responses, in place of those with the same name. Each is "Name: value".
	Headers []string `json:"headers,omitempty"`

	// SignIn admits only users with a role in the app. A release can turn it on, but only a command turns it off.
	SignIn bool `json:"sign_in,omitempty"`
	// Except lists the path prefixes that need no sign-in, as the app receives them.
	Except []string `json:"except,omitempty"`
}

// maxPrefixes limits each address list, because routers scan it for every request.
const maxPrefixes = 500

// Equal reports whether t and u are the same rules.
func (t TrafficRules) Equal(u TrafficRules) bool {
	other := reflect.ValueOf(u)
	for field, a := range reflect.ValueOf(t).Fields() {
		b := other.FieldByIndex(field.Index)
		if list, ok := reflect.TypeAssert[[]string](a); ok {
			if !slices.Equal(list, b.Interface().([]string)) { // nil equals an empty list
				return false
			}
		} else if !a.Equal(b) {
			return false
		}
	}
	return true
}

// SameTraffic reports whether a and b are both nil or equal.
func SameTraffic(a, b *TrafficRules) bool {
	return a == b || a != nil && b != nil && a.Equal(*b)
}

// Empty reports whether t has no rules.
func (t TrafficRules) Empty() bool { return t.Equal(TrafficRules{}) }

// Admits reports whether Allow and Deny admit client.
func (t TrafficRules) Admits(client netip.Addr) bool {
	within := func(word string) bool {
		p, err := netip.ParsePrefix(word)
		return err == nil && p.Contains(client.Unmap())
	}
	return !slices.ContainsFunc(t.Deny, within) && (len(t.Allow) == 0 || slices.ContainsFunc(t.Allow, within))
}

// With applies the differences between was and now to t. The result has no user, password or sign-in.
func (t TrafficRules) With(was, now TrafficRules) TrafficRules {
	to, old, changed := reflect.ValueOf(&t).Elem(), reflect.ValueOf(was), reflect.ValueOf(now)
	for i := range to.NumField() {
		if !reflect.DeepEqual(old.Field(i).Interface(), changed.Field(i).Interface()) {
			to.Field(i).Set(changed.Field(i))
		}
	}
	if was.Cached != now.Cached || was.Uncached != now.Uncached { // both fields are one setting
		t.Cached, t.Uncached = now.Cached, now.Uncached
	}
	t.User, t.PasswordHash, t.SignIn, t.Except = "", "", false, nil
	return t
}

// Since describes the rules added and removed since was, after the prefix word: "word: sticky sessions; no longer: 5/s
// for each address". It returns "" if nothing changed.
func (t TrafficRules) Since(was TrafficRules, word string) string {
	now, before := t.storedDescriptions(), was.storedDescriptions()
	added := slices.DeleteFunc(slices.Clone(now), func(w string) bool { return slices.Contains(before, w) })
	gone := slices.DeleteFunc(before, func(w string) bool { return slices.Contains(now, w) })
	if len(added)+len(gone) == 0 {
		return ""
	}
	if len(added) > 0 {
		word += ": " + strings.Join(added, "; ")
	}
	if len(gone) > 0 {
		word += "; no longer: " + strings.Join(gone, "; ")
	}
	return word
}

// String returns the text that events store. Show users the result of Describe.
func (t TrafficRules) String() string { return t.Describe().Piped }

// Describe lists the rules. It never includes the password.
func (t TrafficRules) Describe() format.Value {
	return format.Reworded(cmp.Or(strings.Join(t.descriptions("basic auth for user ", " per IP address"), "; "), "none"),
		cmp.Or(strings.Join(t.storedDescriptions(), "; "), "all requests are passed on"))
}

// storedDescriptions must not change, because old log entries must replay to the same events.
func (t TrafficRules) storedDescriptions() []string {
	return t.descriptions("password for ", " for each address")
}

func (t TrafficRules) descriptions(beforeUser, afterRate string) (all []string) {
	if t.User != "" {
		all = append(all, beforeUser+t.User)
	}
	if t.SignIn {
		all = append(all, "sign-in required")
	}
	if len(t.Except) > 0 {
		all = append(all, "no sign-in for "+strings.Join(t.Except, ", "))
	}
	if len(t.Allow) > 0 {
		all = append(all, "only from "+strings.Join(t.Allow, ", "))
	}
	if len(t.Deny) > 0 {
		all = append(all, "not from "+strings.Join(t.Deny, ", "))
	}
	if len(t.DenyAgents) > 0 {
		all = append(all, "no user agents with "+format.Excerpt(strings.Join(t.DenyAgents, ", "), 300))
	}
	if len(t.DenyPaths) > 0 {
		all = append(all, "no requests for "+format.Excerpt(strings.Join(t.DenyPaths, ", "), 300))
	}
	if t.Rate != (Rate{}) {
		all = append(all, t.Rate.String()+afterRate)
	}
	if t.Sticky {
		all = append(all, "sticky sessions")
	}
	if t.Uncached {
		all = append(all, "no cache")
	}
	if t.Cached {
		all = append(all, "cache on")
	}
	for _, s := range t.HTTPSettings() {
		all = append(all, s[0]+" "+format.Excerpt(s[1], 80))
	}
	return all
}

// Validate checks that routers can apply the rules. It does not require a password.
func (t *TrafficRules) Validate() error {
	if t.Cached && t.Uncached {
		return Invalid("cache", "the cache cannot be both on and off")
	}
	if t.User != "" {
		if err := UserName(t.User).Validate(); err != nil {
			return err
		}
	}
	for _, list := range []struct {
		name string
		of   []string
	}{{"allow", t.Allow}, {"deny", t.Deny}} {
		if len(list.of) > maxPrefixes {
			return Invalid(list.name, "the IP list is too long").
				Because("it has %d entries; the limit is %d", len(list.of), maxPrefixes).
				WithHint("combine adjacent addresses into a range: 192.0.2.0/24 covers 256 addresses")
		}
		for _, word := range list.of {
			if p, err := ParsePrefix(list.name, word); err != nil {
				return err
			} else if p.String() != word {
				return Invalid(list.name, "%s is not in canonical form", Quote(word)).WithHint("write " + p.String())
			}
		}
	}
	return cmp.Or(t.Rate.validate(), t.validateHTTP(), t.validateSignIn(), t.validateDenylists(), t.LogAddress.validate())
}

// ParsePrefix parses an address or a CIDR range and returns it in canonical form: "192.0.2.7" becomes 192.0.2.7/32.
// name is the field to name in errors.
func ParsePrefix(name, word string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(word)
	if a, err2 := netip.ParseAddr(word); err2 == nil && a.Zone() == "" {
		p, err = netip.PrefixFrom(a, a.BitLen()), nil
	}
	if err != nil || p.Addr().Is4In6() {
		return netip.Prefix{}, Invalid(name, "%s is not a valid address", Quote(word)).
			Because("it must be an IP address or a CIDR range").
			WithFlags("for example", name+"=192.0.2.7,192.0.2.0/24,2001:db8::/32")
	}
	return p.Masked(), nil
}

// ParsePrefixes is ParsePrefix for a list. The result is sorted and has no duplicates.
func ParsePrefixes(name string, words []string) ([]string, error) {
	var all []string
	for _, word := range words {
		p, err := ParsePrefix(name, word)
		if err != nil {
			return nil, err
		}
		all = append(all, p.String())
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}

// Rate is a number of requests per period. The same number is allowed as a burst.
type Rate struct {
	Requests int
	Per      time.Duration
}

// ratePeriods lists the periods of a Rate with their unit suffixes.
var ratePeriods = [...]struct {
	sign string
	time time.Duration
}{{"s", time.Second}, {"m", time.Minute}, {"h", time.Hour}}

// maxRate bounds the requests of a Rate.
const maxRate = 1_000_000

// ParseRate reads a rate such as "20/s", "100/m" or "1000/h".
func ParseRate(s string) (Rate, error) {
	number, sign, _ := strings.Cut(s, "/")
	n, err := strconv.Atoi(number)
	for _, p := range ratePeriods {
		if p.sign == sign && err == nil && strconv.Itoa(n) == number && n >= 1 && n <= maxRate {
			return Rate{n, p.time}, nil
		}
	}
	return Rate{}, Invalid("rate", "rate limit %s is not valid", Quote(s)).
		Because("it must be 1 to %d requests followed by /s, /m or /h", maxRate).
		WithFlags("for example, 20 requests per second per IP address", "rate=20/s")
}

// String formats r for ParseRate. It returns "" for the zero Rate.
func (r Rate) String() string {
	for _, p := range ratePeriods {
		if p.time == r.Per {
			return strconv.Itoa(r.Requests) + "/" + p.sign
		}
	}
	return ""
}

// MarshalText formats r for JSON. CBOR stores the fields instead.
func (r Rate) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText parses the format of MarshalText.
func (r *Rate) UnmarshalText(b []byte) (err error) {
	*r = (Rate{})
	if len(b) > 0 {
		*r, err = ParseRate(string(b))
	}
	return err
}

func (r Rate) validate() error {
	if r == (Rate{}) {
		return nil
	}
	if again, err := ParseRate(r.String()); err != nil || again != r {
		return Invalid("rate", "a rate limit of %d requests per %v is not supported", r.Requests, r.Per).
			WithFlags("for example", "rate=20/s")
	}
	return nil
}

// ValidateFor is Validate for the rules that a release has for a process type. A release holds no secrets, so it cannot
// set a password.
func (t *TrafficRules) ValidateFor(of ProcessType) error {
	switch {
	case of != ProcessWeb:
		return Invalid("traffic", "%s cannot have traffic rules", of).Because("only web receives requests")
	case t.User != "" || t.PasswordHash != "":
		return Invalid("traffic", "basic auth cannot be set in a release").WithFix("set it on the app", "paas traffic set --basic-auth NAME")
	}
	return t.Validate()
}

// CacheUse holds an app's router cache statistics since the routers started.
type CacheUse struct {
	App     AppName `json:"app"`
	Entries int     `json:"entries"` // in memory
	Bytes   int64   `json:"bytes"`   // size of the entries
	// Hits counts requests served from the cache. Stale counts the hits that got a recently expired response.
	Hits  uint64 `json:"hits"`
	Stale uint64 `json:"stale"`
	// Kept counts responses from replicas that were cacheable, and Passed the responses that were not.
	Kept   uint64 `json:"kept"`
	Passed uint64 `json:"passed"`
	// Purged counts the responses that a purge removed from memory, and PurgedFromDisk those removed from disk. Routers
	// set them only in their reply to a purge.
	Purged         int `json:"-" cbor:"forgot,omitempty"`
	PurgedFromDisk int `json:"-" cbor:"forgot_copies,omitempty"`
}

// Add adds another router's statistics for the same app.
func (c *CacheUse) Add(o *CacheUse) {
	c.Entries, c.Bytes = c.Entries+o.Entries, c.Bytes+o.Bytes
	c.Purged, c.PurgedFromDisk = c.Purged+o.Purged, c.PurgedFromDisk+o.PurgedFromDisk
	c.Hits, c.Stale, c.Kept, c.Passed = c.Hits+o.Hits, c.Stale+o.Stale, c.Kept+o.Kept, c.Passed+o.Passed
}

// HitPercent returns the percentage of requests served from the cache, or 0 if there were no requests.
func (c *CacheUse) HitPercent() float64 {
	all := c.Hits + c.Kept + c.Passed
	if all == 0 {
		return 0
	}
	return 100 * float64(c.Hits) / float64(all)
}

// maxCachePaths bounds the paths of one purge.
const maxCachePaths = 100

// ValidateCachePaths checks the paths of a purge. They are URL paths without host or query; a trailing * matches any
// suffix.
func ValidateCachePaths(paths []string) error {
	if len(paths) > maxCachePaths {
		return Invalid("path", "nothing was purged").Because("%d paths exceed the limit of %d", len(paths), maxCachePaths).
			WithHint("use a common prefix: /blog/*")
	}
	for _, p := range paths {
		switch {
		case !strings.HasPrefix(p, "/"):
			e := Invalid("path", "nothing was purged").Because("path %.100q must start with /", p)
			if path := pathOfURL(p); path != "" {
				return e.WithHint("use only the path of that URL: " + path)
			}
			return e.WithHint("use the path that the app receives: /blog/*")
		case strings.ContainsFunc(p, func(c rune) bool { return c <= ' ' || c >= 0x7f || c == '?' || c == '#' }) || len(p) > 2000:
			return Invalid("path", "nothing was purged").Because("%.100q is not a valid URL path", p).
				WithHint("omit the query string (a path matches all of them), and percent-encode non-ASCII " +
					"characters: /caf%C3%A9")
		case strings.Contains(strings.TrimSuffix(p, "*"), "*"):
			return Invalid("path", "nothing was purged").Because("the * in %.100q must be at the end", p).
				WithHint("use a prefix: /blog/*")
		}
	}
	return nil
}

// pathOfURL returns the path of a full URL, or "" if text is not a URL or its path cannot be purged.
func pathOfURL(text string) string {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" {
		return ""
	}
	path := cmp.Or(u.EscapedPath(), "/")
	if ValidateCachePaths([]string{path}) != nil {
		return ""
	}
	return path
}
