package builder

import (
	"fmt"
	"io"
	"strings"
	"sync"

	"paas/builder/plain"
)

// output is a build's log: whole lines, no terminal tricks, bounded. It is safe
// for concurrent use. A reader that goes away does not stop a build: write
// errors are dropped.
type output struct {
	mu    sync.Mutex
	w     io.Writer
	hide  replacer // of secret values
	left  int64
	full  bool     // the bound was reached and said so
	last  string   // the newest line
	lines int      // how many there were
	tail  []string // the newest lines, also those that a full log leaves out
}

type replacer interface{ Replace(text string) string }

// tailLines reaches from the complaint of a package manager past its list of packages.
const tailLines = 1000

func newOutput(w io.Writer, limit int64, hide replacer) *output {
	if w == nil {
		w = io.Discard
	}
	return &output{w: w, left: limit, hide: hide}
}

// line writes one line.
func (o *output) line(text string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.lineLocked(text)
}

func (o *output) lineLocked(text string) {
	text = o.hide.Replace(plain.Line(o.hide.Replace(text))) // Line may cut a secret, or join one that had colors
	o.tail = append(o.tail[max(0, len(o.tail)+1-tailLines):], text)
	if o.full {
		return
	}
	if o.left -= int64(len(text)) + 1; o.left < 0 {
		text, o.full = " !     log limit reached; the build continues without further output", true
	}
	o.last = text
	o.lines++
	_, _ = io.WriteString(o.w, text+"\n") // see the type's comment
}

// recent returns the newest lines.
func (o *output) recent() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return strings.Join(o.tail, "\n")
}

// lineOnce writes a line unless the newest one says it already.
func (o *output) lineOnce(prefix, text string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !strings.Contains(o.last, text) {
		o.lineLocked(prefix + text)
	}
}

// linef writes one formatted line.
func (o *output) linef(format string, args ...any) { o.line(fmt.Sprintf(format, args...)) }

// indented writes text line by line, seven spaces in, as detail of a headline.
func (o *output) indented(text string) {
	for line := range strings.Lines(text) {
		o.line(strings.TrimRight("       "+line, " \t\r\n"))
	}
}
