package logline

import (
	"bytes"
	"cmp"
	"sync"
)

// Writer splits its input into lines and calls Line for each. It is safe for concurrent use.
type Writer struct {
	Line func(string)
	// MaxBytes is the length above which an unterminated line is passed on. 0 means MaxText.
	MaxBytes int

	mu   sync.Mutex
	rest []byte // guarded by mu
}

func (w *Writer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := len(p)
	for {
		i := bytes.IndexByte(p, '\n')
		if i < 0 {
			break
		}
		w.Line(string(append(w.rest, p[:i]...)))
		w.rest, p = w.rest[:0], p[i+1:]
	}
	w.rest = append(w.rest, p...)
	if len(w.rest) > cmp.Or(w.MaxBytes, MaxText) {
		w.Line(string(w.rest))
		w.rest = w.rest[:0]
	}
	return n, nil
}

// Flush passes on an unterminated last line.
func (w *Writer) Flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.rest) > 0 {
		w.Line(string(w.rest))
		w.rest = nil
	}
}

// Tail is a writer that keeps the last MaxBytes of its input. It is safe for concurrent use.
type Tail struct {
	MaxBytes int

	mu   sync.Mutex
	text []byte
}

func (w *Tail) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text = append(w.text, p...)
	w.text = w.text[max(0, len(w.text)-w.MaxBytes):]
	return len(p), nil
}

// Reset discards the input so far.
func (w *Tail) Reset() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text = nil
}

func (w *Tail) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return string(w.text)
}
