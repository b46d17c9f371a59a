package display

import (
	"strings"

	"paas/api"
)

// Glyph is a symbol before a word, so that colour is never the only signal.
type Glyph string

const (
	Good Glyph = "✓"
	Bad  Glyph = "✗"
	Busy Glyph = "…"
	Warn Glyph = "!"
	Idle Glyph = "○"
	Live Glyph = "●"
)

// Style holds the colour and character set capabilities of one stream.
type Style struct{ Color, ascii bool }

// toASCII is for terminals whose locale is not UTF-8.
var toASCII = strings.NewReplacer("✓", "+", "✗", "x", "…", "...", "○", "o", "●", "*", "→", "->", "·", "-", "—", "-",
	"•", "*", "“", `"`, "”", `"`, "≤", "<=", "≥", ">=",
	"⠋", "|", "⠙", "/", "⠹", "-", "⠸", "\\", "⠼", "|", "⠴", "/", "⠦", "-", "⠧", "\\", "⠇", "|", "⠏", "/")

// Text is s as the stream can show it.
func (s Style) Text(t string) string {
	if s.ascii {
		return toASCII.Replace(t)
	}
	return t
}

// Sgr wraps t in an SGR escape sequence if colours are on.
func (s Style) Sgr(code, t string) string {
	if !s.Color || t == "" {
		return t
	}
	return "\x1b[" + code + "m" + t + "\x1b[0m"
}

// Bold returns t in bold.
func (s Style) Bold(t string) string { return s.Sgr("1", t) }

// Dim returns t dimmed.
func (s Style) Dim(t string) string { return s.Sgr("2", t) }
func (s Style) red(t string) string { return s.Sgr("31", t) }

// Green returns t in green.
func (s Style) Green(t string) string { return s.Sgr("32", t) }

// Yellow returns t in yellow.
func (s Style) Yellow(t string) string { return s.Sgr("33", t) }

// Cyan returns t in cyan.
func (s Style) Cyan(t string) string { return s.Sgr("36", t) }

// glyph is g without colour.
func (s Style) glyph(g Glyph) string { return s.Text(string(g)) }

// Mark is g in its colour.
func (s Style) Mark(g Glyph) string { return s.Tint(string(g)) }

// Tint colours a text by the glyph that it begins with.
func (s Style) Tint(t string) string {
	switch {
	case strings.HasPrefix(t, string(Good)), strings.HasPrefix(t, string(Live)):
		return s.Green(t)
	case strings.HasPrefix(t, string(Bad)):
		return s.red(t)
	case strings.HasPrefix(t, string(Busy)), strings.HasPrefix(t, string(Warn)+" "):
		return s.Yellow(t)
	case strings.HasPrefix(t, string(Idle)):
		return s.Dim(t)
	}
	return t
}

// AllocationState is like ReplicaState, but does not trust the last report of a node that is down.
func AllocationState(a *api.AllocationInfo) (Glyph, string) {
	if a.StateUnknown() {
		return Bad, "unknown"
	}
	return ReplicaState(api.InstanceNews{State: a.Observed.State, Desired: a.Desired, Completed: a.Completed()})
}

// ReplicaState is a replica's state in one word.
func ReplicaState(n api.InstanceNews) (Glyph, string) {
	switch word := n.Word(); word {
	case "healthy", "completed":
		return Good, word
	case "unhealthy", "backoff", "failed":
		return Bad, word
	case "stopped":
		return Idle, word
	}
	return Busy, n.Word()
}
