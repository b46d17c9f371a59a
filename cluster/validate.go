package cluster

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

var (
	tokenIDRE    = Pattern(`^[0-9a-f]{12}$`)
	repositoryRE = Pattern(`^[a-z0-9]+([._/-][a-z0-9]+)*$`)
	digestRE     = Pattern(`^sha256:[0-9a-f]{64}$`)
	commitRE     = Pattern(`^[0-9a-f]{7,64}$`)
)

const (
	// MinMemoryBytes is the least that a container engine accepts as a limit.
	MinMemoryBytes = 6 << 20
	// maxMemoryBytes and maxCPUMilli keep sums of reservations far from overflow.
	maxMemoryBytes = 1 << 46
	maxCPUMilli    = 1 << 24
	// maxWait bounds every duration that a user can set.
	maxWait = 24 * time.Hour
	// maxFileKey bounds the keys of the certificate storage.
	maxFileKey = 512
	// maxLine limits the length of a name or a description.
	maxLine = 200
)

// Validate reports why id cannot be a cluster's identity.
func (id ClusterID) Validate() error {
	if !nodeIDRE().MatchString(string(id)) {
		return Invalid("cluster_id", "cluster ID %s is not valid", Quote(string(id))).Because("an ID must be 16 lower-case hex digits")
	}
	return nil
}

// Validate reports why id cannot be a token's public half.
func (id TokenID) Validate() error {
	if !tokenIDRE().MatchString(string(id)) {
		return Invalid("token_id", "token ID %s is not valid", Quote(string(id))).
			Because("an ID must be 12 lower-case hex digits").WithFix("list them", "paas token list")
	}
	return nil
}

// ValidateDomain reports why h cannot be the domain that apps live under. Unlike
// a routed host name it may be a single label, "localhost" first of all.
func ValidateDomain(h Hostname) error {
	if len(h) > 253-41 {
		return Invalid("domain", "domain %s is too long", Quote(string(h))).Because("it must leave room for an app name and a dot")
	}
	if err := ("app." + h).Validate(); err != nil {
		return Invalid("domain", "domain %s is not valid", Quote(string(h))).WithHint("a domain looks like apps.example.com")
	}
	return nil
}

// Validate reports why i cannot be run: only bytes named by digest can.
func (i Image) Validate() error {
	if len(i.Repository) > 200 || !repositoryRE().MatchString(i.Repository) {
		return Invalid("image", "image repository %s is not valid", Quote(i.Repository))
	}
	if !digestRE().MatchString(i.Digest) {
		return Invalid("image", "image digest %s is not valid", Quote(i.Digest)).Because("a digest must be sha256: followed by 64 hex digits")
	}
	if i.SizeBytes < 0 {
		return Invalid("image", "an image size of %d bytes is not valid", i.SizeBytes)
	}
	return nil
}

// MaxProcessTypes bounds the process types of a release, each of which the
// scheduler looks at in every pass. Real apps have fewer than ten.
const MaxProcessTypes = 50

// ValidateProcesses reports why m cannot be a release's process table.
func ValidateProcesses(m map[ProcessType]Process) error {
	if len(m) == 0 {
		return Invalid("processes", "the release has no process").WithHint("add one to a Procfile: web: ./server")
	}
	if len(m) > MaxProcessTypes {
		return Invalid("processes", "the release has %d process types", len(m)).Because("the limit is %d", MaxProcessTypes)
	}
	for _, t := range slices.Sorted(maps.Keys(m)) {
		if err := t.Validate(); err != nil {
			return err
		}
		if err := m[t].validate(t); err != nil {
			return err
		}
		if err := m[t].ValidateJob(t); err != nil {
			return err
		}
	}
	return nil
}

// ValidateMetrics reports why where is no place for a process's own metrics.
func ValidateMetrics(where string) error {
	path, port := where, "1"
	if rest, own := strings.CutPrefix(where, ":"); own {
		port, path, _ = strings.Cut(rest, "/")
		path = "/" + path
	}
	if n, err := strconv.Atoi(port); !validPath(path) || err != nil || n < 1 || n > 65535 {
		return Invalid("metrics", "metrics endpoint %s is not valid", Quote(where)).WithHint(`write it like "/metrics" or ":9100/metrics"`)
	}
	return nil
}

func (c Check) validate(port int, bad func(string, ...any) error) error {
	switch {
	case int(c.Kind) >= len(checkKindNames):
		return bad("its health check type is unknown")
	case c.NeedsPort() && port == 0:
		return bad("its %s health check requires a port", c.Kind)
	case c.Kind == CheckHTTP && !validPath(c.Path):
		return bad("health check path %s must start with / and contain no spaces", Quote(c.Path))
	case c.Kind != CheckHTTP && c.Path != "":
		return bad("only an http health check can have a path")
	case c.Kind == CheckCommand && (len(c.Command) == 0 || c.Command[0] == ""):
		return bad("its command health check requires a command")
	case c.Kind != CheckCommand && len(c.Command) > 0:
		return bad("only a command health check can have a command")
	case strings.ContainsRune(strings.Join(c.Command, ""), 0):
		return bad("its health check command contains a NUL byte")
	case c.Failures < 0:
		return bad("health check failure threshold %d is out of range", c.Failures)
	}
	for _, d := range []time.Duration{c.Boot, c.Interval, c.Timeout} {
		if d < 0 || d > maxWait {
			return bad("health check duration %s is not between 0 and %s", d, maxWait)
		}
	}
	return nil
}

// ValidateCheckPath reports why s cannot be the path of an HTTP check.
func ValidateCheckPath(s string) error {
	if !validPath(s) {
		return Invalid("check_path", "health check path %s is not valid", Quote(s)).
			Because("a path must start with /, be at most 2048 bytes, and contain no spaces or control characters")
	}
	return nil
}

func validPath(s string) bool {
	return strings.HasPrefix(s, "/") && len(s) <= 2048 &&
		!strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r == 0x7f || r == utf8.RuneError })
}

// Validate reports why r is no way to roll out.
func (r Rollout) Validate() error {
	if r.Surge < 0 || r.Surge > MaxReplicas {
		return Invalid("rollout", "surge %d is not between 0 and %d", r.Surge, MaxReplicas)
	}
	if err := ValidateAssets(r.Assets); err != nil {
		return err
	}
	for _, d := range []time.Duration{r.MinHealthy, r.Deadline, r.Drain, r.RehearseMaxLock} {
		if d < 0 || d > maxWait {
			return Invalid("rollout", "rollout duration %s is not between 0 and %s", d, maxWait)
		}
	}
	return nil
}

// Validate reports why n cannot join.
func (n *Node) Validate() error {
	if err := n.ID.Validate(); err != nil {
		return err
	}
	if err := ValidateLine("node name", n.Name); err != nil {
		return err
	}
	if err := ValidateLabel("zone", n.Zone); err != nil {
		return err
	}
	if err := ValidateLabels(n.Labels); err != nil {
		return err
	}
	if err := ValidatePublicIPs(n.PublicIPs); err != nil {
		return err
	}
	if n.MemoryBytes < 0 || n.MemoryBytes > maxMemoryBytes || n.CPUMilli < 0 || n.CPUMilli > maxCPUMilli {
		return Invalid("node", "node %s reports an invalid capacity", Quote(n.Name))
	}
	return nil
}

// Validate reports why t cannot be kept as a token.
func (t *Token) Validate() error {
	if err := t.ID.Validate(); err != nil {
		return err
	}
	if err := ValidateLine("token name", t.Name); err != nil {
		return err
	}
	if len(t.Hash) != 32 {
		return Invalid("token", "token %s has no hash", t.ID)
	}
	if t.Scope <= ScopeNone || t.Scope >= scopesEnd {
		return Invalid("scope", "unknown scope %s", t.Scope).Because("valid values: %v", scopeNames[1:])
	}
	if err := t.ValidateRestriction(); err != nil {
		return err
	}
	for _, app := range t.Apps {
		if err := app.Validate(); err != nil {
			return err
		}
	}
	if t.User == "" {
		return nil
	}
	return t.User.Validate()
}

// ValidateLine reports why s cannot be a name or description: one line of 1 to
// 200 bytes of printable text.
func ValidateLine(field, s string) error {
	if s == "" || len(s) > maxLine || !utf8.ValidString(s) || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) || r == utf8.RuneError }) {
		return Invalid(strings.ReplaceAll(field, " ", "_"), "%s %s is not valid", field, Quote(s)).
			Because("it must be one line of 1 to %d printable characters", maxLine)
	}
	return nil
}

// ValidateCommit reports why s cannot be a commit's hash; "" means none.
func ValidateCommit(s string) error {
	if s != "" && !commitRE().MatchString(s) {
		return Invalid("commit", "commit %s is not valid", Quote(s)).Because("a hash must be 7 to 64 lower-case hex digits")
	}
	return nil
}

// ValidateFileKey reports why key cannot name an entry of the certificate
// storage. Keys look like paths but never leave their root.
func ValidateFileKey(key string) error {
	ok := key != "" && len(key) <= maxFileKey && utf8.ValidString(key) &&
		!strings.ContainsFunc(key, func(r rune) bool { return !unicode.IsPrint(r) || r == '\\' })
	for part := range strings.SplitSeq(key, "/") {
		ok = ok && part != "" && part != "." && part != ".."
	}
	if !ok {
		return Invalid("file_key", "file key %s is not valid", Quote(key))
	}
	return nil
}

// ValidateQuery checks that a query is UTF-8 without NUL bytes.
func ValidateQuery(text string) error {
	if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
		return Invalid("query", "the query is not valid").Because("it is not UTF-8, or contains a NUL byte")
	}
	return nil
}
