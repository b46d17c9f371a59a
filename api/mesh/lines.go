package mesh

import (
	"bytes"
	"strings"

	"paas/cluster/logline"
)

// Lines splits the bytes written to it into log lines. It is not safe for concurrent use. Its writes never fail.
type Lines struct {
	Take func(text string)
	part []byte // an incomplete line
}

func (l *Lines) Write(p []byte) (int, error) {
	n := len(p)
	for {
		line, rest, whole := bytes.Cut(p, []byte("\n"))
		l.part = append(l.part, line[:min(len(line), logline.MaxText-len(l.part))]...)
		if !whole {
			return n, nil
		}
		l.Flush()
		p = rest
	}
}

// Flush emits an unterminated line. Empty lines are skipped.
func (l *Lines) Flush() {
	if text := strings.ToValidUTF8(string(bytes.TrimRight(l.part, "\r")), "\uFFFD"); text != "" {
		l.Take(text)
	}
	l.part = l.part[:0]
}
