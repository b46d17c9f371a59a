package logs

import "strings"

// levelOf guesses the level of a line: from a "level" or "severity" field in structured logs, or from an upper-case
// word near its start. The default is "info".
func levelOf(text string) string {
	for _, key := range []string{"level", "severity", "lvl"} {
		if i := strings.Index(text, key); i >= 0 && i < 400 {
			rest := strings.TrimLeft(text[i+len(key):], `": =`)
			if len(rest) == len(text)-i-len(key) {
				continue // an ordinary word, not a key
			}
			if l := levelWord(strings.ToLower(rest[:min(8, len(rest))])); l != "" {
				return l
			}
		}
	}
	head := text[:min(100, len(text))]
	for i := 0; i < len(head); i++ {
		if head[i] < 'A' || head[i] > 'Z' {
			continue
		}
		end := i
		for end < len(head) && head[end] >= 'A' && head[end] <= 'Z' {
			end++
		}
		if end-i >= 4 && (end == len(head) || !isLetter(head[end])) {
			if l := levelWord(strings.ToLower(head[i:end])); l != "" {
				return l
			}
		}
		i = end
	}
	return "info"
}

func isLetter(b byte) bool { return b|0x20 >= 'a' && b|0x20 <= 'z' || b == '_' }

// levelWord maps a level name to its level by prefix, or returns "".
func levelWord(word string) string {
	for _, w := range []struct{ begin, level string }{
		{"err", "error"}, {"fatal", "error"}, {"panic", "error"}, {"crit", "error"}, {"alert", "error"},
		{"emerg", "error"}, {"severe", "error"},
		{"warn", "warn"}, {"info", "info"}, {"notice", "info"}, {"debug", "debug"}, {"trace", "debug"}, {"verbose", "debug"},
	} {
		if strings.HasPrefix(word, w.begin) {
			return w.level
		}
	}
	return ""
}
