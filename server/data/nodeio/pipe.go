package nodeio

import (
	"context"
	"io"
	"sync"
)

// Piped connects the output of produce to the input of consume. It returns the first error.
func Piped(ctx context.Context, produce func(context.Context, io.Writer) error, consume func(io.Reader) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r, w := io.Pipe()
	var producer sync.WaitGroup
	producer.Go(func() {
		err := produce(ctx, w)
		if err != nil {
			cancel(err)
		}
		w.CloseWithError(err)
	})
	if err := consume(r); err != nil {
		cancel(err)
	}
	_ = r.Close() // never fails
	producer.Wait()
	return context.Cause(ctx)
}
