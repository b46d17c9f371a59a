package findings

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"sync"
)

func Initializers(mu *sync.Mutex, counts map[string]int, err error) (done bool) {
	if mu.Lock(); err == nil { // want put it on its own line
		defer mu.Unlock()
	}
	if counts["a"]++; counts["a"] > 1 { // want put it on its own line
		return false
	}
	if done = true; err != nil { // want put it on its own line
		return done
	}
	switch clear(counts); { // want put it on its own line
	case done:
		return true
	}
	if err = Run(done); err != nil {
		return false
	}
	switch err = Run(done); {
	case err != nil:
		return false
	}
	if n := len(counts); n > 0 {
		return true
	}
	return done
}

func Alternatives(ctx context.Context, err error, name string) []any {
	return []any{
		cmp.Or(err, Run(true)),             // want even after an error
		cmp.Or(Run(false), err, Run(true)), // want even after an error
		cmp.Or(Run(false), Run(true), err),
		cmp.Or(err, ctx.Err(), context.Cause(ctx), errors.New("default")),
		cmp.Or[error](err, notFound()),
		cmp.Or(name, err.Error()),
	}
}

func notFound() *fs.PathError { return &fs.PathError{Err: fs.ErrNotExist} }
