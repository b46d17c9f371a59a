package rest

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/labstack/echo/v4"

	"paas/cluster"
)

const (
	// StreamGrace delays the header of a stream without data, so that an early error gets its own status.
	StreamGrace = time.Second
	// StreamHeartbeat is the interval between the heartbeats of a stream.
	StreamHeartbeat = 15 * time.Second
	// StreamStall is the write timeout of a stream.
	StreamStall = 30 * time.Second
)

// Format is the encoding of a streamed response.
type Format struct {
	MediaType   string
	Description string
	heartbeat   []byte // nil: none, the bytes are the content
	late        bool   // the header waits for the first byte, so that each error before that gets its status
	// fail writes err as the last word of a stream that already began; nil: the
	// connection is cut, so that nobody takes what came for the whole.
	fail func(w *StreamWriter, e *cluster.Error) error
}

// The formats of streams.
var (
	NDJSON = Format{MediaType: "application/x-ndjson", heartbeat: []byte("\n"), fail: failNDJSON,
		Description: "One JSON object per line. A line of kind \"failed\" contains the error and is the last; empty " +
			"lines are heartbeats."}
	EventStream = Format{MediaType: "text/event-stream", heartbeat: []byte(": heartbeat\n\n"), fail: failEvents,
		Description: `Server-sent events; each id is a Raft index. Resume with Last-Event-ID.`}
	Text   = Format{MediaType: "text/plain; charset=utf-8", Description: "Plain text."}
	JSON   = Format{MediaType: JSONType, Description: "Canonical JSON."}
	Binary = Format{MediaType: "application/octet-stream", Description: "Binary data."}
	// Download is Binary for a file that may take long to begin.
	Download = Format{MediaType: Binary.MediaType, Description: "A file. After an error, the connection is cut.", late: true}
)

// KindFailed is the kind of the line that ends an NDJSON stream with an error.
const KindFailed = "failed"

// failedLine is the last line of an NDJSON stream that failed. The lines of
// every stream can be told apart from it by their kind.
type failedLine struct {
	Kind  string         `json:"kind"`
	At    time.Time      `json:"at"`
	Error *cluster.Error `json:"error"`
}

func failNDJSON(w *StreamWriter, e *cluster.Error) error {
	return w.Encode(failedLine{Kind: KindFailed, At: time.Now().UTC(), Error: e})
}

func failEvents(w *StreamWriter, e *cluster.Error) error {
	body, err := json.Marshal(e)
	if err != nil {
		return err
	}
	_, err = w.Write([]byte("event: error\ndata: " + string(body) + "\n\n"))
	return err
}

// StreamWriter writes a streamed response, and flushes each write. It is safe for concurrent use. The stream ends if
// the client stops reading.
type StreamWriter struct {
	form Format
	http *http.ResponseController
	gone context.CancelFunc
	// turn has one place: who fills it may write and use the fields below. It is no
	// mutex because writers wait in it for slow clients, under fake time too.
	turn   chan struct{}
	res    http.ResponseWriter
	begun  bool
	broken error
}

func (s *StreamWriter) lock() { s.turn <- struct{}{} }

func (s *StreamWriter) unlock() { <-s.turn }

// Begin sends the header, once.
func (s *StreamWriter) Begin() {
	s.lock()
	defer s.unlock()
	s.header()
	s.flush()
}

// Write sends one whole piece.
func (s *StreamWriter) Write(p []byte) (int, error) {
	s.lock()
	defer s.unlock()
	if s.broken != nil {
		return 0, s.broken
	}
	s.header()
	// Transports without deadlines (tests) say so; nothing depends on it there.
	_ = s.http.SetWriteDeadline(time.Now().Add(StreamStall))
	// Over HTTP/2, a deadline would also end a stream that merely has nothing to send.
	defer func() { _ = s.http.SetWriteDeadline(time.Time{}) }()
	n, err := s.res.Write(p)
	if err == nil {
		err = s.flush()
	}
	if err != nil {
		s.broken = err
		s.gone()
	}
	return n, err
}

// Encode sends v as one line of JSON.
func (s *StreamWriter) Encode(v any) error {
	line, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = s.Write(append(line, '\n'))
	return err
}

func (s *StreamWriter) header() {
	if !s.begun {
		s.begun = true
		s.res.Header().Set("Content-Type", s.form.MediaType)
		s.res.WriteHeader(http.StatusOK)
	}
}

func (s *StreamWriter) flush() error {
	if err := s.http.Flush(); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	return nil
}

// started reports whether the header was sent.
func (s *StreamWriter) started() bool {
	s.lock()
	defer s.unlock()
	return s.begun
}

// Fail ends a stream with the JSON line that last makes of the public form of err. The handler must return the result.
// If the stream has not begun, err becomes an ordinary error response instead.
func (s *StreamWriter) Fail(err error, requestID string, last func(*cluster.Error) any) error {
	if !s.started() {
		return err
	}
	if s.Encode(last(publicError(err, requestID))) != nil {
		return &abortError{err}
	}
	return &reportedError{err}
}

// beat keeps the stream visibly alive until ctx ends.
func (s *StreamWriter) beat(ctx context.Context) {
	grace := time.NewTimer(StreamGrace)
	defer grace.Stop()
	tick := time.NewTicker(StreamHeartbeat)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-grace.C:
			if !s.form.late {
				s.Begin()
			}
		case <-tick.C:
			if s.form.heartbeat != nil {
				_, _ = s.Write(s.form.heartbeat) // a failure ends the stream's own context
			}
		}
	}
}

// ServeStream runs fn with a writer of the given format. The route's handler must return the result.
func ServeStream(c echo.Context, f Format, fn func(context.Context, *StreamWriter) error) error {
	ctx, cancel := context.WithCancel(WithTaskID(c.Request().Context(), c.Request().Header.Get(HeaderTask)))
	defer cancel()
	w := &StreamWriter{form: f, res: c.Response(), http: http.NewResponseController(c.Response()), gone: cancel,
		turn: make(chan struct{}, 1)}
	// The server's own limits are for requests that end. Not every transport has
	// deadlines, and HTTP/2 is always full duplex.
	_ = w.http.SetReadDeadline(time.Time{})
	_ = w.http.EnableFullDuplex()

	err := w.whileBeating(ctx, fn)
	var told *reportedError
	var cut *abortError
	switch {
	case err == nil:
		w.Begin()
		return nil
	case !w.started(), errors.As(err, &told), errors.As(err, &cut):
		return err
	case f.fail == nil:
		return &abortError{err}
	}
	if f.fail(w, publicError(err, RequestID(ctx))) != nil {
		return &abortError{err}
	}
	return &reportedError{err}
}

// whileBeating runs fn beside the heartbeat, which has ended when it returns or
// panics: nobody else may write then.
func (s *StreamWriter) whileBeating(ctx context.Context, fn func(context.Context, *StreamWriter) error) error {
	beating, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.beat(beating)
	}()
	defer func() {
		stop()
		<-done
	}()
	return fn(ctx, s)
}

// abortError occurred in the middle of a stream whose format cannot carry errors. It aborts the connection.
type abortError struct{ err error }

func (e *abortError) Error() string { return e.err.Error() }

func (e *abortError) Unwrap() error { return e.err }

// reportedError was already sent to the client, and is only logged.
type reportedError struct{ err error }

func (e *reportedError) Error() string { return e.err.Error() }

func (e *reportedError) Unwrap() error { return e.err }

const failureKey = "paas.failure"

// setFailure hands an error past huma to the gate.
func setFailure(c echo.Context, err error) { c.Set(failureKey, err) }

func failureOf(c echo.Context) error {
	err, _ := c.Get(failureKey).(error)
	return err
}
