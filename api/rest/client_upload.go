package rest

import (
	"io"
	"sync"
)

// uploadBody is a request body whose Close ends a pending Read, even if its source blocks. HTTP/2 reports a lost
// connection only after that.
type uploadBody struct {
	pipe  *io.PipeReader
	start func()
	atEnd func()
}

// newUploadBody returns a body that calls atEnd when it has been read to its end, or has failed. It does not touch source
// before its first Read, so that a refused upload stays unread, and it never closes source.
func newUploadBody(source io.Reader, atEnd func()) *uploadBody {
	r, w := io.Pipe()
	pump := func() {
		_, err := io.Copy(w, source)
		w.CloseWithError(err)
	}
	return &uploadBody{pipe: r, start: sync.OnceFunc(func() { go pump() }), atEnd: atEnd}
}

func (b *uploadBody) Read(p []byte) (int, error) {
	b.start()
	n, err := b.pipe.Read(p)
	if err != nil {
		b.atEnd()
	}
	return n, err
}

func (b *uploadBody) Close() error { return b.pipe.Close() }
