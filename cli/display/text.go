package display

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"paas/cluster"
	"paas/cluster/format"
)

// Ago formats the time since t, or "-" for the zero time.
func Ago(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return format.Age(time.Since(t)) + " ago"
}

// VersionText formats a release version, or "-" for none.
func VersionText(v cluster.ReleaseVersion) string {
	if v == 0 {
		return "-"
	}
	return v.String()
}

// Join joins items with commas.
func Join[T ~string](items []T) string { return strings.Join(format.Strings(items), ", ") }

// ShellWord returns s as a shell word, quoted only if necessary.
func ShellWord(s string) string {
	plain := func(r rune) bool {
		return r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("/._-+,:@%", r))
	}
	if s != "" && !strings.ContainsFunc(s, func(r rune) bool { return !plain(r) }) {
		return s
	}
	return format.ShellQuote(s)
}

// IsAre returns the verb that agrees with a count of n.
func IsAre(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

// BytesUsed formats a metric's value as a size.
func BytesUsed(v float64) string { return format.Bytes(int64(v)) }
