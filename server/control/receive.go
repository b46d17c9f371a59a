package control

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"paas/cluster/format"
	"paas/internal/wait"
)

// receivedEvery is the interval between reports of an upload's size.
const receivedEvery = 5 * time.Second

// Receive calls read with an upload, and reports meanwhile how much of it has arrived.
func (r *Report) Receive(upload io.Reader, read func(io.Reader) error) error {
	counted := &countingReader{from: upload}
	ctx, cancel := context.WithCancel(context.Background())
	var reporter sync.WaitGroup
	defer reporter.Wait()
	defer cancel()
	reporter.Go(func() {
		for last := int64(0); wait.Sleep(ctx, receivedEvery) == nil; {
			if n := counted.bytes.Load(); n != last {
				last = n
				r.Line(format.Bytes(n) + " received")
			}
		}
	})
	return read(counted)
}

type countingReader struct {
	from  io.Reader
	bytes atomic.Int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.from.Read(p)
	c.bytes.Add(int64(n))
	return n, err
}
