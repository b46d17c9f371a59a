package service

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"paas/cluster"
)

// Flag is a flag of "paas server" or "paas agent".
type Flag struct {
	Name  string `json:"name"`
	Value string `json:"value"` // "true" for a switch
}

// valueRE matches the values that systemd passes on unchanged.
var valueRE = cluster.Pattern(`^[^\s'"\\$#;\x00-\x1f]+$`)

var flagNameRE = cluster.Pattern(`^[a-z][a-z0-9-]*$`)

// Validate returns an error unless f can be stored in the settings file.
func (f Flag) Validate() error {
	if !flagNameRE().MatchString(f.Name) {
		return cluster.Invalid("flag", "invalid flag name %.60q", f.Name).WithHint("for example: --set host-memory=2G")
	}
	if !valueRE().MatchString(f.Value) {
		return cluster.Invalid("flag", "invalid value %.60q for --%s", f.Value, f.Name).
			Because("it is empty, or contains a space, a quote, or one of \\ $ # ;")
	}
	return nil
}

// settings is the content of SettingsPath, an EnvironmentFile of systemd. Administrators may edit it, so its methods
// leave alone what they are not asked to change.
type settings string

// variable returns the value of the last assignment to name.
func (s settings) variable(name string) (value string) {
	for line := range strings.Lines(string(s)) {
		if key, v, ok := strings.Cut(line, "="); ok && strings.TrimSpace(key) == name {
			value = unquote(strings.TrimSpace(v))
		}
	}
	return value
}

func unquote(s string) string {
	if len(s) >= 2 && s[0] == s[len(s)-1] && (s[0] == '"' || s[0] == '\'') {
		return s[1 : len(s)-1]
	}
	return s
}

// withVariable returns s with one assignment to name, or none if value is "".
func (s settings) withVariable(name, value string) settings {
	if s.variable(name) == value {
		return s
	}
	var b strings.Builder
	for line := range strings.Lines(string(s)) {
		if key, _, _ := strings.Cut(line, "="); strings.TrimSpace(key) != name {
			b.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	if value != "" {
		b.WriteString(name + "=" + value + "\n")
	}
	return settings(b.String())
}

func (s settings) role() string { return cmp.Or(s.variable("PAAS_MODE"), "server") }

// flags parses PAAS_FLAGS. The commands take no arguments, so a word without a dash is the value of the flag before it.
func (s settings) flags() (flags []Flag) {
	for _, word := range strings.Fields(s.variable("PAAS_FLAGS")) {
		if !strings.HasPrefix(word, "-") && flags != nil {
			flags[len(flags)-1].Value = word
			continue
		}
		name, value, found := strings.Cut(strings.TrimLeft(word, "-"), "=")
		if !found {
			value = "true"
		}
		flags = append(flags, Flag{name, value})
	}
	return flags
}

// values returns the values of a flag, or else that of its environment variable.
func (s settings) values(name string) (values []string) {
	for _, f := range s.flags() {
		if f.Name == name {
			values = append(values, unquote(f.Value))
		}
	}
	if v := s.variable(variableOf(name)); values == nil && v != "" {
		return []string{v}
	}
	return values
}

func variableOf(flag string) string {
	return "PAAS_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// get returns the effective value of a flag, or "".
func (s settings) get(name string) string {
	if values := s.values(name); values != nil {
		return values[len(values)-1]
	}
	return ""
}

// with returns s with exactly the given values of a flag. No values remove it.
func (s settings) with(name string, values ...string) (settings, error) {
	if slices.Equal(s.values(name), values) {
		return s, nil
	}
	if strings.ContainsAny(s.variable("PAAS_FLAGS"), `'"\`) {
		return s, cluster.Conflict("settings", "cannot change --%s", name).
			Because("PAAS_FLAGS in %s contains quotes or continues on another line", SettingsPath).
			WithHint("edit the file, then run: systemctl restart paas")
	}
	var words []string
	for _, f := range s.flags() {
		if f.Name != name {
			words = append(words, "--"+f.Name+"="+f.Value)
		}
	}
	for _, v := range values {
		words = append(words, "--"+name+"="+v)
	}
	return s.withVariable(variableOf(name), "").withVariable("PAAS_FLAGS", strings.Join(words, " ")), nil
}

// addresses returns the listen addresses by flag.
func (s settings) addresses() []Flag {
	all := []Flag{{"listen", cmp.Or(s.get("listen"), ":7443")}}
	if s.role() == "server" || s.get("router") == "true" {
		all = append(all, Flag{"http", cmp.Or(s.get("http"), ":80")}, Flag{"https", cmp.Or(s.get("https"), ":443")})
	}
	if address := s.get("ssh"); address != "" && s.role() == "server" {
		all = append(all, Flag{"ssh", address})
	}
	return all
}

// port returns the port of a listen address.
func port(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }

// OnLoopback reports whether a listen address is only for programs on the host, such as a tunnel.
func OnLoopback(address string) bool {
	at, err := netip.ParseAddrPort(address)
	return err == nil && at.Addr().IsLoopback()
}

func (s settings) dataDir() string {
	for _, f := range slices.Backward(s.flags()) { // the unit's own --data overrides PAAS_DATA
		if f.Name == "data" {
			return f.Value
		}
	}
	return DataDir
}
