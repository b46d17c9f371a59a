package api

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/labstack/echo/v4"

	"paas/api/rest"
	"paas/internal/wait"
)

// uploadLinger is how long an HTTP/1.1 connection stays open after the refusal of an unfinished upload. Closing it with
// unread data resets it, and the sender would lose the reason. Requests between servers use HTTP/1.1.
const uploadLinger = 2 * time.Second

// serveUpload streams the progress of work that reads a body of any size.
func serveUpload(c echo.Context, work func(context.Context, io.Reader, func(Progress)) (*DeployResult, error)) error {
	acceptUpload(c)
	r := c.Request()
	return rest.ServeStream(c, rest.NDJSON, func(ctx context.Context, w *rest.StreamWriter) error {
		lingers := false
		err := serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
			res, err := work(ctx, uploadReader(r.Body, r, w), report)
			small := r.ContentLength >= 0 && r.ContentLength <= rest.MaxJSONBody
			if lingers = err != nil && r.ProtoMajor == 1 && !small; lingers {
				w.Begin() // an ordinary error response would be sent only after the wait
			}
			return res, err
		})
		if lingers {
			_ = wait.Sleep(ctx, uploadLinger) // it ends early if the client has left
		}
		return err
	})
}

// acceptUpload prepares a response that begins before the request's body has ended.
func acceptUpload(c echo.Context) {
	if c.Request().ProtoMajor == 1 {
		// What a refusal leaves unread of the body would be taken for the next request.
		c.Response().Header().Set("Connection", "close")
	}
	if c.Request().ProtoAtLeast(1, 1) {
		// The client waits for leave to upload, which a first report would withhold.
		c.Response().Writer.WriteHeader(http.StatusContinue)
	}
}

// uploadReader wraps body, which reads from r, whose response is w. After "Expect: 100-continue", net/http cannot send the
// header of an HTTP/1 response while a Read waits, so a pause of the sender would also stop the heartbeats. For a body of
// unknown length, which may come from a slow program, the response therefore begins before the first Read.
func uploadReader(body io.Reader, r *http.Request, w *rest.StreamWriter) io.Reader {
	if r.ProtoMajor > 1 || r.ContentLength >= 0 || r.Header.Get("Expect") == "" {
		return body
	}
	return announcedReader{body, sync.OnceFunc(w.Begin)}
}

// announcedReader calls announce before each Read.
type announcedReader struct {
	body     io.Reader
	announce func()
}

func (r announcedReader) Read(p []byte) (int, error) {
	r.announce()
	return r.body.Read(p)
}

// upload sends a body of any size, and follows the progress. If reading the body fails, that is the error. It does
// not wait for a Read of the body that blocks.
func (c *Client) upload(ctx context.Context, q rest.Request, body io.Reader, report func(Progress)) (*DeployResult, error) {
	sending, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r, w := io.Pipe() // HTTP/2 does not notice the end of a context while it reads the body
	context.AfterFunc(sending, func() { w.CloseWithError(context.Cause(sending)) })
	go func() {
		_, err := io.CopyBuffer(w, cancelingReader{body, cancel}, make([]byte, 256<<10))
		w.CloseWithError(err)
	}()
	var refusal *Progress
	res, err := c.progress(sending, q.WithUpload(cmp.Or(q.MediaType, binaryType), r), func(p Progress) {
		if report != nil {
			report(p)
		}
		if p.Kind == ProgressFailed && p.final() && p.Error != nil {
			refusal = &p
			cancel(p.Error) // the server reads no more
		}
	})
	if refusal != nil {
		res = refusal.Result
	}
	if cause := context.Cause(sending); err != nil && cause != nil && ctx.Err() == nil {
		return res, cause
	}
	return res, err
}

// cancelingReader passes a read error to cancel.
type cancelingReader struct {
	from   io.Reader
	cancel context.CancelCauseFunc
}

func (r cancelingReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if err != nil && err != io.EOF {
		r.cancel(err)
	}
	return n, err
}
