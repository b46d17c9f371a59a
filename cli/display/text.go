package display

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"paas/api"
	"paas/builder/plain"
	"paas/cluster"
)

// Age formats a duration in its largest unit.
func Age(d time.Duration) string {
	switch {
	case d < 0:
		return "0s"
	case d < time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", int(d.Hours()))
	}
	return fmt.Sprintf("%dd", int(d.Hours()/24))
}

// Ago formats the time since t, or "-" for the zero time.
func Ago(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return Age(time.Since(t)) + " ago"
}

// VersionText formats a release version, or "-" for none.
func VersionText(v cluster.ReleaseVersion) string {
	if v == 0 {
		return "-"
	}
	return v.String()
}

// Join joins items with commas.
func Join[T ~string](items []T) string {
	var out []string
	for _, i := range items {
		out = append(out, string(i))
	}
	return strings.Join(out, ", ")
}

// ShellQuote makes s one word of a POSIX shell.
func ShellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

// ShellWord returns s as a shell word, quoted only if necessary.
func ShellWord(s string) string {
	plain := func(r rune) bool {
		return r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("/._-+,:@%", r))
	}
	if s != "" && !strings.ContainsFunc(s, func(r rune) bool { return !plain(r) }) {
		return s
	}
	return ShellQuote(s)
}

// Innermost is the cause without the layers of verbs and addresses around it.
func Innermost(err error) error {
	for {
		inner := errors.Unwrap(err)
		if inner == nil {
			return err
		}
		err = inner
	}
}

// OneLine is text that an app or a server made up, on one line.
func OneLine(s string) string { return api.OneLine(s) }

// ShortDuration formats d with a precision that suits its size.
func ShortDuration(d time.Duration) string {
	switch {
	case d < 10*time.Millisecond:
		return d.Round(time.Millisecond).String()
	case d < time.Second:
		return d.Round(10 * time.Millisecond).String()
	case d < time.Minute:
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// Counted is n of noun, whose plural has an s.
func Counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// IsAre returns the verb that agrees with a count of n.
func IsAre(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

// BytesUsed formats a metric's value as a size.
func BytesUsed(v float64) string { return plain.Bytes(int64(v)) }
