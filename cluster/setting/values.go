package setting

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
	"paas/cluster/format"
)

// Values holds settings by name, with secrets in plain text. A missing or empty value selects the default.
type Values map[string]string

// String hides the values.
func (v Values) String() string { return fmt.Sprint(slices.Sorted(maps.Keys(v))) }

// Stored returns the values in s. open decrypts a secret.
func Stored(s *cluster.Settings, open func(name string, secret cluster.Secret) string) Values {
	old := format.Strings(s.OldDomains)
	v := Values{Domain: string(s.Domain), OldDomains: strings.Join(old, ","), PublicURL: s.PublicURL}
	for name, stored := range s.Values {
		v[name] = stored.Text
		if stored.Secret != nil {
			v[name] = open(name, *stored.Secret)
		}
	}
	return v
}

// Directory returns the ACME directory, or "" if the cluster orders no public certificates.
func (v Values) Directory() string {
	if v[ACMEDirectory] == "" && v[ACMEEmail] != "" {
		return LetsEncrypt
	}
	return v[ACMEDirectory]
}

// Number returns a numeric value, or 0 if it is not set.
func (v Values) Number(name string) int {
	n, _ := strconv.Atoi(v[name]) // validated when it was set
	return n
}

// Validate checks the rules that involve several settings.
func (v Values) Validate() error {
	for _, pair := range [][2]string{{ACMEKeyID, ACMEKey}, {ACMESecondKeyID, ACMESecondKey}} {
		if (v[pair[0]] == "") != (v[pair[1]] == "") {
			return cluster.Invalid("cluster_setting", "%s and %s must be set together", pair[0], pair[1]).
				WithFix("set both", "paas settings set %s=ID %s=FILE", pair[0], pair[1])
		}
	}
	if v[FloatingAddress] != "" && v[DNSRecords] != "" {
		return cluster.Invalid("cluster_setting", "%s and %s cannot be combined", FloatingAddress, DNSRecords).
			Because("the records of a floating address never need to change").
			WithFixes(cluster.NewFix("keep one", "paas settings unset %s", DNSRecords),
				cluster.NewFix("or the other", "paas settings unset %s", FloatingAddress))
	}
	if v[ACMESecond] != "" && v.Directory() == "" {
		return cluster.Invalid("cluster_setting", "%s requires a primary CA", ACMESecond).
			WithFix("configure one", "paas settings set acme-email=ops@example.com")
	}
	return nil
}

// Account returns the names of the settings that describe the ACME accounts. They are seeded together, because one
// server's directory is of no use with another's key.
func Account() []string {
	return []string{ACMEEmail, ACMEDirectory, ACMECA, ACMEKeyID, ACMEKey, ACMEProfile, ACMESecond, ACMESecondKeyID, ACMESecondKey}
}

// Seed returns the changes that the flags of a server make to the stored values of st.
//
// A flag applies if the setting has no value yet, or has it from the same server or from one that has left. It never
// overrides a user's choice, and a missing flag never turns a feature off.
func Seed(st *cluster.State, stored Values, server cluster.NodeID, flags Values) Values {
	taken := func(name string) bool {
		v, found := st.Settings().Values[name]
		return found && !v.FollowsFlags(st, server)
	}
	changes, account := Values{}, Account()
	for name, value := range flags {
		if value != "" && value != stored[name] && !slices.Contains(account, name) && !taken(name) {
			changes[name] = value
		}
	}
	if flags.Directory() == "" || slices.ContainsFunc(account, taken) {
		return changes
	}
	for _, name := range account {
		if flags[name] != stored[name] {
			changes[name] = flags[name]
		}
	}
	return changes
}

// Chosen reports whether a user has set or unset one of the named settings.
func Chosen(s *cluster.Settings, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		v, found := s.Values[name]
		return found && v.Server == ""
	})
}
