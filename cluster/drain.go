package cluster

import (
	"cmp"
	"crypto/x509"
	"iter"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster/radix"
)

const (
	// MaxDrains limits the drains of one app, and also the cluster-wide drains. Every server buffers several megabytes
	// for each drain whose target is down.
	MaxDrains = 10
	// Limits of a DrainTarget. maxDrainCA fits about a hundred CA certificates.
	maxDrainURL     = 2000
	maxDrainHeaders = 20
	maxDrainCA      = 256 << 10
)

// DrainName is a drain's name. It is unique in the cluster.
type DrainName string

// Validate checks that n is a valid drain name.
func (n DrainName) Validate() error {
	if !hostLabelRE().MatchString(string(n)) {
		return Invalid("drain_name", "drain name %s is not valid", Quote(string(n))).
			Because("a name must be 1 to 63 lower-case letters, digits and dashes, and start and end with a letter or digit")
	}
	return nil
}

// Drain streams logs to a server outside the cluster.
type Drain struct {
	Name DrainName `json:"name"`
	// App is the app whose logs are sent. If empty, the logs of the whole cluster are sent.
	App     AppName     `json:"app,omitempty"`
	Sources []LogSource `json:"sources,omitempty"` // none means all
	// Address is the target's URL without the parts that may be secret; see DrainTarget.Address.
	Address string `json:"address"`
	Target  Secret `json:"target,omitzero"` // a DrainTarget as JSON once decrypted
	// Inside allows the drain to connect to the servers' own addresses. Only admins can set it, because a service that
	// listens there might interpret an app's log lines as commands.
	Inside    bool      `json:"inside,omitempty"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
}

// Validate checks the drain's fields.
func (d *Drain) Validate() error {
	if err := d.Name.Validate(); err != nil {
		return err
	}
	if d.App != "" {
		if err := d.App.Validate(); err != nil {
			return err
		}
	}
	if len(d.Address) == 0 || len(d.Address) > maxDrainURL || len(d.Target.Box) == 0 {
		return Invalid("drain", "drain %s is not valid", d.Name).Because("it has no destination")
	}
	return ValidateSources(d.Sources)
}

// ValidateSources checks that every log source is known and listed once.
func ValidateSources(all []LogSource) error {
	for i, s := range all {
		if !slices.Contains(LogSources(), s) {
			return Invalid("source", "unknown source %s", Quote(string(s))).
				WithHint("use: app, router, build, platform or audit")
		}
		if slices.Contains(all[:i], s) {
			return Invalid("source", "source %s is listed twice", s)
		}
	}
	return nil
}

// ParseHeader parses an HTTP header of a drain, given as "Name: value".
func ParseHeader(text string) (name, value string, err error) {
	name, value, ok := strings.Cut(text, ":")
	if !ok {
		return "", "", Invalid("header", "the header is not valid").Because("it has no colon").
			WithHint("write it as 'Name: value'")
	}
	return strings.TrimSpace(name), strings.TrimSpace(value), nil
}

// ReceivesMetrics reports whether d receives metrics instead of logs.
func (d *Drain) ReceivesMetrics() bool {
	return strings.HasPrefix(d.Address, string(DrainPrometheus)+"+")
}

// ReceivesLogs reports whether d receives the logs of app from source. An empty app means logs that belong to no app.
func (d *Drain) ReceivesLogs(app AppName, source LogSource) bool {
	return (d.App == "" || d.App == app) && (len(d.Sources) == 0 || slices.Contains(d.Sources, source))
}

// DrainProtocol names the protocol of a target.
type DrainProtocol string

// The protocols of drains.
const (
	DrainSyslog DrainProtocol = "syslog" // RFC 5424 over TCP
	DrainNDJSON DrainProtocol = "https"  // one JSON object per line
	DrainOTLP   DrainProtocol = "otlp"   // OpenTelemetry's logs as JSON over HTTP
	DrainLoki   DrainProtocol = "loki"   // Loki's push API
	// DrainPrometheus is Prometheus remote write. It receives metrics, not logs.
	DrainPrometheus DrainProtocol = "prometheus"
)

// DrainTarget holds a drain's destination and credentials.
type DrainTarget struct {
	// URL begins with one of drainSchemes.
	URL string `json:"url"`
	// Headers are sent with every request; syslog has none.
	Headers map[string]string `json:"headers,omitempty"`
	// CA holds the trusted CA certificates as PEM. If empty, the host's roots are used.
	CA string `json:"ca,omitempty"`
	// Key signs NDJSON requests.
	Key string `json:"key,omitempty"`
}

// drainScheme holds the settings that a URL scheme implies.
type drainScheme struct {
	protocol DrainProtocol
	plain    string // the scheme of the connection: tcp, tls, http or https
	port     string // the default port
	path     string // the standard endpoint, which is appended to a prefix
}

// drainSchemes lists the schemes that a target's URL may have.
var drainSchemes = map[string]drainScheme{
	"syslog":     {DrainSyslog, "tcp", "514", ""},
	"syslog+tls": {DrainSyslog, "tls", "6514", ""},
	"https":      {DrainNDJSON, "https", "443", ""},
	"http":       {DrainNDJSON, "http", "80", ""},
	"otlp+https": {DrainOTLP, "https", "443", "/v1/logs"},
	"otlp+http":  {DrainOTLP, "http", "80", "/v1/logs"},
	"loki+https": {DrainLoki, "https", "443", "/loki/api/v1/push"},
	"loki+http":  {DrainLoki, "http", "80", "/loki/api/v1/push"},

	"prometheus+https": {DrainPrometheus, "https", "443", "/api/v1/write"},
	"prometheus+http":  {DrainPrometheus, "http", "80", "/api/v1/write"},
}

// DrainEnd is the parsed URL of a target.
type DrainEnd struct {
	Protocol DrainProtocol
	// URL has the scheme of the connection (tcp, tls, http, https), a port, and the path
	// that the protocol demands.
	URL *url.URL
	// Literal is URL with the path as the user gave it, for a destination that responds to URL with 404. It is nil
	// unless that path may be either a prefix or the endpoint.
	Literal *url.URL
}

// End parses the target's URL. Errors do not repeat the URL, which may hold a secret.
func (t *DrainTarget) End() (*DrainEnd, error) {
	bad := Invalid("url", "the drain URL is not valid").
		WithHint("for example: syslog+tls://logs.example.com:6514, https://logs.example.com/lines,\n" +
			"otlp+https://otel.example.com:4318 or loki+https://loki.example.com")
	if len(t.URL) > maxDrainURL || strings.ContainsFunc(t.URL, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, bad.Because("it must be at most %d printable ASCII characters without spaces", maxDrainURL)
	}
	u, err := url.Parse(t.URL)
	if err != nil {
		return nil, bad.Because("it cannot be parsed") // err repeats the URL, including any password
	}
	scheme, ok := drainSchemes[u.Scheme]
	switch {
	case !ok:
		return nil, bad.Because("the scheme must be syslog, syslog+tls, https, otlp+https, loki+https, " +
			"prometheus+https, http, otlp+http, loki+http or prometheus+http")
	case !validHost(u.Hostname()):
		return nil, bad.Because("it has no host")
	case u.Fragment != "" || u.Opaque != "":
		return nil, bad.Because("it must not have a fragment (#)")
	case scheme.protocol == DrainSyslog && (strings.Trim(u.Path, "/") != "" || u.User != nil || u.RawQuery != "" || u.ForceQuery):
		return nil, bad.Because("a syslog URL can have only a host and a port")
	}
	port := u.Port()
	port = cmp.Or(port, scheme.port)
	if n, err := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
		return nil, bad.Because("the port must be 1 to 65535")
	}
	u.Scheme, u.Host = scheme.plain, joinPort(u.Hostname(), port)
	end := &DrainEnd{Protocol: scheme.protocol, URL: u}
	if strings.HasSuffix(u.Path, scheme.path) || scheme.protocol == DrainPrometheus && writePathRE().MatchString(u.Path) {
		return end, nil
	}
	end.URL = u.JoinPath(scheme.path)
	if strings.Trim(u.Path, "/") != "" {
		end.Literal = u
	}
	return end, nil
}

// writePathRE matches the remote write endpoints of Mimir, Thanos, InfluxDB and others.
var writePathRE = Pattern(`/(push|receive|write|remote_write)$`)

func joinPort(host, port string) string {
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return host + ":" + port
}

// validHost reports whether h is an IP address or a valid host name.
func validHost(h string) bool {
	if _, err := netip.ParseAddr(h); err == nil {
		return true
	}
	for label := range strings.SplitSeq(strings.ToLower(strings.TrimSuffix(h, ".")), ".") {
		if !hostLabelRE().MatchString(label) {
			return false
		}
	}
	return len(h) <= 253
}

// Address returns the URL for display: scheme, host and port. It omits user, password, path and query, because log
// services put their tokens there.
func (t *DrainTarget) Address() string {
	u, err := url.Parse(t.URL)
	if err != nil {
		return ""
	}
	address := u.Scheme + "://" + u.Host
	if strings.Trim(u.Path, "/") != "" || u.RawQuery != "" {
		address += "/…"
	}
	return address
}

// Validate checks the target's URL, headers and CA.
func (t *DrainTarget) Validate() error {
	end, err := t.End()
	if err != nil {
		return err
	}
	if len(t.Headers) > 0 && end.Protocol == DrainSyslog {
		return Invalid("headers", "the drain cannot have headers").Because("syslog does not support them")
	}
	if len(t.Headers) > maxDrainHeaders {
		return Invalid("headers", "a drain cannot have %d headers", len(t.Headers)).Because("the limit is %d", maxDrainHeaders)
	}
	for name, value := range t.Headers { // any of them: order does not matter
		if !headerRE().MatchString(name) || reservedHeader(name) {
			return Invalid("headers", "header %s is not allowed", Quote(name)).
				Because("the name is not valid, or paas sets that header itself")
		}
		if len(value) > maxDrainURL || strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r > '~' }) {
			return Invalid("headers", "the value of header %s is not valid", name).
				Because("it must be at most %d printable ASCII characters", maxDrainURL)
		}
	}
	if t.CA != "" && (len(t.CA) > maxDrainCA || !x509.NewCertPool().AppendCertsFromPEM([]byte(t.CA))) {
		return Invalid("ca", "the drain's CA certificate is not valid").
			Because("it must be a PEM certificate of at most 256 KiB")
	}
	if t.CA != "" && (end.URL.Scheme == "tcp" || end.URL.Scheme == "http") {
		return Invalid("ca", "the drain cannot use a CA certificate").Because("its URL does not use TLS").
			WithHint("use syslog+tls:// or https://")
	}
	return nil
}

var headerRE = Pattern(`^[A-Za-z0-9][A-Za-z0-9_-]{0,99}$`)

// reservedHeader reports whether the drain's HTTP client sets the header itself.
func reservedHeader(name string) bool {
	name = strings.ToLower(name)
	return strings.HasPrefix(name, "content-") || strings.HasPrefix(name, "paas-") ||
		slices.Contains([]string{"host", "connection", "transfer-encoding", "te", "trailer", "upgrade", "expect",
			"keep-alive"}, name)
}

// Drain returns a drain, or an Error of KindNotFound.
func (s *State) Drain(name DrainName) (*Drain, error) {
	if d, ok := radix.Get(s.drains, name); ok {
		return d, nil
	}
	return nil, NotFound("drain", "no drain %s", Quote(string(name))).WithFix("list them", "paas drains")
}

// Drains yields all drains by name.
func (s *State) Drains() iter.Seq[*Drain] { return radix.Values(s.drains) }

// PutDrain stores x.
func (d *Draft) PutDrain(x Drain) { radix.Set(&d.s.drains, x.Name, &x) }

// RemoveDrain drops a drain.
func (d *Draft) RemoveDrain(name DrainName) { radix.Delete(&d.s.drains, name) }

// LogSource is the origin of a log line.
type LogSource string

// The sources of logs.
const (
	LogSourceApp      LogSource = "app"      // a replica
	LogSourceRouter   LogSource = "router"   // one line for each request, or a sample of a very busy app's
	LogSourceBuild    LogSource = "build"    // a build or a release command
	LogSourcePlatform LogSource = "platform" // actions of the cluster
	LogSourceAudit    LogSource = "audit"    // the audit log
)

// LogSources returns all log sources.
func LogSources() []LogSource {
	return []LogSource{LogSourceApp, LogSourceRouter, LogSourceBuild, LogSourcePlatform, LogSourceAudit}
}
