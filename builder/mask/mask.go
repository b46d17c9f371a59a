package mask

import (
	"cmp"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"paas/builder/plain"
	"paas/cluster"
)

// MinLength is the length from which a value is masked. Shorter values, such as "production", appear in logs anyway.
const MinLength = 12

var credentialRE = cluster.Pattern(`(?i)(PASS|PASSWD|PASSWORD|SECRET|TOKEN|KEY)(_|$)`)

// IsCredential reports whether the name of a variable marks it as a credential, which needs AddPassword.
func IsCredential(name string) bool { return credentialRE().MatchString(name) }

// Masker replaces secrets in text. The zero value and nil mask nothing. It is safe for concurrent use.
type Masker struct {
	mu       sync.Mutex
	secrets  map[string]bool
	replacer *strings.Replacer // nil after Add
}

// Add masks each line of a value from now on, and its password if it is a URL.
func (m *Masker) Add(value string) { m.add(value, MinLength) }

// AddPassword is Add for a value that is known to be a credential. It skips only values as short as "false".
func (m *Masker) AddPassword(value string) { m.add(value, len("false")+1) }

func (m *Masker) add(value string, minLength int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.replacer = nil
	if m.secrets == nil {
		m.secrets = map[string]bool{}
	}
	parts := strings.Split(value, "\n")
	if u, err := url.Parse(value); err == nil {
		password, _ := u.User.Password()
		parts = append(parts, password)
	}
	for _, part := range parts {
		if part = strings.TrimSpace(part); len(part) < minLength {
			continue
		}
		for _, form := range forms(part) {
			m.secrets[form] = true
		}
	}
}

// MarshalBinary returns the secrets in plain text, for a Masker on another node.
func (m *Masker) MarshalBinary() ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var text []byte
	for secret := range m.secrets {
		text = append(strconv.AppendQuote(text, secret), '\n')
	}
	return text, nil
}

// UnmarshalBinary replaces the secrets with those of MarshalBinary.
func (m *Masker) UnmarshalBinary(text []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.secrets, m.replacer = map[string]bool{}, nil
	for line := range strings.Lines(string(text)) {
		secret, err := strconv.Unquote(strings.TrimSpace(line))
		if err != nil {
			return err
		}
		m.secrets[secret] = true
	}
	return nil
}

// forms returns a value as messages and the names of steps may show it: escaped, shortened or with single spaces.
func forms(value string) []string {
	inner := func(quoted string) string { return quoted[1 : len(quoted)-1] }
	return []string{value, inner(strconv.Quote(value)), inner(plain.Quote(value)), strings.Join(strings.Fields(value), " ")}
}

// Replace returns text with its secrets masked.
func (m *Masker) Replace(text string) string {
	if m == nil {
		return text
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.replacer == nil {
		var pairs []string
		longestFirst := func(a, b string) int { return cmp.Compare(len(b), len(a)) } // one secret may begin with another
		for _, secret := range slices.SortedFunc(maps.Keys(m.secrets), longestFirst) {
			pairs = append(pairs, secret, cluster.Redacted(secret).String())
		}
		m.replacer = strings.NewReplacer(pairs...)
	}
	return m.replacer.Replace(text)
}

// Error returns err with the secrets masked in its text and in its *cluster.Error. errors.Is still finds its causes.
func (m *Masker) Error(err error) error {
	if err == nil {
		return nil
	}
	known, ok := errors.AsType[*cluster.Error](err)
	if !ok {
		return &maskedError{m.Replace(err.Error()), err}
	}
	e := *known
	e.Message, e.Reason, e.Hint, e.Err = m.Replace(e.Message), m.Replace(e.Reason), m.Replace(e.Hint), m.Error(e.Err)
	e.Excerpt = m.Excerpt(e.Excerpt)
	if e.Fixes != nil && e.Fixes.String() != e.Hint { // they have the secret too
		e.Fixes = nil
	}
	return &e
}

// Excerpt returns a copy of e with its secrets masked, or nil if e is nil.
func (m *Masker) Excerpt(e *cluster.Excerpt) *cluster.Excerpt {
	if e == nil {
		return nil
	}
	masked := &cluster.Excerpt{File: m.Replace(e.File), Line: e.Line}
	for _, line := range e.Lines {
		masked.Lines = append(masked.Lines, m.Replace(line))
	}
	return masked
}

type maskedError struct {
	text  string
	cause error
}

func (e *maskedError) Error() string { return e.text }

func (e *maskedError) Unwrap() error { return e.cause }
