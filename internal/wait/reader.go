package wait

import (
	"io"
	"time"
)

// ResetOnRead returns a reader that resets timer to limit whenever r returns data, so that it fires only if r stalls.
func ResetOnRead(r io.Reader, timer *time.Timer, limit time.Duration) io.Reader {
	return resettingReader{r, timer, limit}
}

type resettingReader struct {
	from  io.Reader
	timer *time.Timer
	limit time.Duration
}

func (r resettingReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if n > 0 {
		r.timer.Reset(r.limit)
	}
	return n, err
}
