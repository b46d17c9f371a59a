package stores

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"runtime/debug"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster/metric"
	"paas/internal/wait"
	"paas/telemetry"
)

const (
	// At shutdown, queries may run for finishTime before they are cancelled. closingTime limits the wait for them to
	// stop.
	finishTime  = 500 * time.Millisecond
	closingTime = 2 * time.Second
)

// Serve opens the stores and serves them on the socket (a path) until life reaches its end, which happens when the
// parent closes it or dies.
func Serve(cfg Config, socket string, life io.Reader) error {
	s, err := Open(cfg)
	if err != nil {
		return err
	}
	s.setMemoryLimit = debug.SetMemoryLimit
	s.setMemoryLimit(s.memoryLimit())
	if err := os.Remove(socket); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove the last process's socket: %w", err)
	}
	l, err := net.Listen("unix", socket)
	if err != nil {
		return fmt.Errorf("listen for the server: %w", err)
	}
	if err := os.Chmod(socket, 0o600); err != nil {
		return fmt.Errorf("protect the socket: %w", err)
	}
	running, cut := context.WithCancel(context.Background())
	defer cut()
	srv := &http.Server{Handler: dieOnPanic(s.handler()), BaseContext: func(net.Listener) context.Context { return running }}
	g, ctx := errgroup.WithContext(running)
	g.Go(func() error {
		if err := srv.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("serve telemetry: %w", err)
		}
		return nil
	})
	g.Go(func() error { return s.sweepLoop(ctx) })
	g.Go(func() error { return s.quotaLoop(ctx) })
	_, _ = io.Copy(io.Discard, life) // an error also means the end
	defer time.AfterFunc(finishTime, cut).Stop()
	closing, cancel := context.WithTimeout(context.Background(), closingTime)
	defer cancel()
	if srv.Shutdown(closing) != nil {
		return nil // a query is stuck: closing the stores would panic, and only the last second of logs is lost
	}
	cut()
	return errors.Join(g.Wait(), s.Close())
}

// sweepLoop periodically ends the series of silent sources, until ctx ends.
func (s *Stores) sweepLoop(ctx context.Context) error {
	for range wait.Every(ctx, metric.SampleInterval) {
		if err := s.sweep(ctx); err != nil {
			s.log.Warn("cannot mark the series of inactive sources as stale", "err", err)
		}
	}
	return nil
}

// handler serves the requests of the server process.
func (s *Stores) handler() http.Handler {
	m := http.NewServeMux()
	s.registerQueryAPI(m)
	m.HandleFunc("GET /newest", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, strconv.FormatInt(s.newest(), 10))
	})
	m.HandleFunc("POST /samples", func(w http.ResponseWriter, r *http.Request) {
		err := s.Write(r.Context(), r.Body)
		s.capacity().SetHeader(w.Header())
		respond(w, err)
	})
	m.HandleFunc("POST /lines", func(w http.ResponseWriter, r *http.Request) { respond(w, s.addLogs(r.Body)) })
	m.HandleFunc("POST /search", s.serveSearch)
	m.HandleFunc("POST /found", func(w http.ResponseWriter, r *http.Request) {
		respondCount(w, func(body io.Reader) (int, error) { return s.addFound(r.Context(), body) }, r)
	})
	m.HandleFunc("GET /copy", func(w http.ResponseWriter, r *http.Request) {
		from, err1 := strconv.ParseInt(r.FormValue("from"), 10, 64)
		to, err2 := strconv.ParseInt(r.FormValue("to"), 10, 64)
		if err := errors.Join(err1, err2); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if err := s.export(r.Context(), from, to, w); err != nil {
			s.log.Warn("cannot send a copy of metrics to another server", "err", err)
			panic(http.ErrAbortHandler) // a partial copy must not look complete
		}
	})
	m.HandleFunc("GET /block", s.serveBlock)
	m.HandleFunc("POST /block", func(w http.ResponseWriter, r *http.Request) { respondCount(w, s.addBlock, r) })
	m.HandleFunc("POST /copy", func(w http.ResponseWriter, r *http.Request) {
		respondCount(w, func(from io.Reader) (int, error) { return s.fill(r.Context(), from) }, r)
	})
	return m
}

// respondCount calls add with the request's body, and responds with the number that it returns.
func respondCount(w http.ResponseWriter, add func(io.Reader) (int, error), r *http.Request) {
	n, err := add(r.Body)
	if err != nil {
		respond(w, err)
		return
	}
	_, _ = io.WriteString(w, strconv.Itoa(n)) // the server retries
}

// respond responds with 204 No Content, or with the error.
func respond(w http.ResponseWriter, err error) {
	switch {
	case errors.Is(err, telemetry.ErrFull):
		http.Error(w, err.Error(), http.StatusInsufficientStorage)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// dieOnPanic turns a handler's panic into a crash. net/http would recover from a panic of the log database, and
// continue with its locks held and its data half written.
func dieOnPanic(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			v := recover()
			if v == http.ErrAbortHandler {
				panic(v)
			}
			if v != nil {
				go panic(fmt.Sprintf("%v\n%s", v, debug.Stack())) // nothing recovers this one
				select {}
			}
		}()
		h.ServeHTTP(w, r)
	})
}
