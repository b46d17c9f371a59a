package site

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"runtime/debug"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
)

// stopGrace is the time that requests get to finish at shutdown. It is shorter than the agent's grace period, so that
// the server exits before it is killed.
const stopGrace = cluster.DefaultStopGrace - 5*time.Second

// A host runs many static sites, mostly idle. The heap may grow by 20 % between collections, and stays well below the
// site's memory limit.
const (
	staticGCPercent   = 20
	staticMemoryLimit = 48 << 20
)

// Fallback is the environment variable that names the page of a single-page app, such as index.html. The page is served
// for paths without a file, unless there is a 404.html; see isRoute.
const Fallback = "SITE_FALLBACK"

// Serve serves the files below dir over HTTP until ctx ends, and then finishes the requests in flight. An empty addr
// means all addresses on $PORT, or 8080. It tunes the whole process for low memory use.
//
// Names that start with a dot (except .well-known) are not served, nor are server-side programs and settings. A folder
// serves its index.html and is never listed. URLs may omit .html. Other paths get the nearest 404.html.
func Serve(ctx context.Context, dir, addr string, logger *slog.Logger) error {
	debug.SetGCPercent(staticGCPercent)
	debug.SetMemoryLimit(staticMemoryLimit)
	if addr == "" {
		port := os.Getenv("PORT")
		if port == "" {
			port = strconv.Itoa(cluster.DefaultPort)
		}
		addr = ":" + port
	}
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		return fmt.Errorf("serve static files: %w", err)
	}
	return serveStatic(ctx, dir, ln, logger)
}

func serveStatic(ctx context.Context, dir string, ln net.Listener, logger *slog.Logger) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return errors.Join(fmt.Errorf("serve static files: %w", err), ln.Close())
	}
	defer root.Close()
	handler := newStaticHandler(root.FS(), logger)
	handler.fallback = os.Getenv(Fallback)
	if err := handler.rules.addImported(os.Getenv(ImportedVariable)); err != nil {
		return errors.Join(err, ln.Close())
	}
	debug.FreeOSMemory() // release the garbage of startup
	srv := &http.Server{
		Handler: handler, ReadHeaderTimeout: 30 * time.Second, IdleTimeout: 2 * time.Minute,
		ErrorLog: slog.NewLogLogger(logger.Handler(), slog.LevelDebug),
	}
	logger.Info("serving static site", "address", ln.Addr().String())
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		if err := srv.Serve(ln); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("serve static files: %w", err)
		}
		return nil
	})
	g.Go(func() error {
		<-ctx.Done()
		grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopGrace)
		defer cancel()
		return srv.Shutdown(grace)
	})
	return g.Wait()
}

// staticHandler serves an immutable tree of files.
type staticHandler struct {
	fsys     fs.FS
	logger   *slog.Logger
	rules    rules
	fallback string // the page for client-side routes; "" if they are not found

	mu     sync.Mutex
	known  map[string]fileMeta // by name
	logged map[string]bool     // withheld files that were already logged
}

// fileMeta caches a file's ETag and whether it is UTF-8, with the size and time for which they are valid.
type fileMeta struct {
	etag  string
	utf8  bool
	size  int64
	mtime time.Time
}

func newStaticHandler(fsys fs.FS, logger *slog.Logger) *staticHandler {
	h := &staticHandler{fsys: fsys, logger: logger, known: map[string]fileMeta{}, logged: map[string]bool{}}
	var unused []Unused
	h.rules, unused = readRules(fsys)
	for _, u := range unused {
		logger.Warn("ignoring a line", "file", u.File, "line", u.Line, "reason", u.Reason)
	}
	return h
}

// ServeHTTP serves the file at the path for GET and HEAD, unless a rule in _redirects applies.
func (h *staticHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, moved := h.find(r.URL.Path)
	rule, ruled := h.rules.matchRedirect(r, name != "")
	if r.Method != http.MethodGet && r.Method != http.MethodHead && !(ruled && rule.redirects()) {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "method not allowed", http.StatusMethodNotAllowed)
		return
	}
	w.Header().Set("X-Content-Type-Options", "nosniff")
	switch {
	case ruled:
		h.applyRule(w, r, rule)
	case moved != "":
		if r.URL.RawQuery != "" {
			moved += "?" + escapeQuery(r.URL.RawQuery)
		}
		w.Header().Set("Location", moved)
		w.WriteHeader(http.StatusMovedPermanently)
	case name != "" && h.serve(w, r, name, http.StatusOK):
	default:
		page := h.missingPage(r.URL.Path)
		if page != "" || h.fallback == "" || !isRoute(w, r) || !h.serve(w, r, h.fallback, http.StatusOK) {
			h.notFound(w, r, page)
		}
	}
}

// notFound responds with 404 and the given page, if any. The page is sent whole, because conditions and ranges refer to
// the missing file.
func (h *staticHandler) notFound(w http.ResponseWriter, r *http.Request, page string) {
	plain := r.Clone(r.Context())
	for _, k := range []string{"Range", "If-None-Match", "If-Modified-Since", "If-Match", "If-Unmodified-Since", "If-Range"} {
		plain.Header.Del(k)
	}
	if page == "" || !h.serve(w, plain, page, http.StatusNotFound) {
		w.Header().Set("Cache-Control", "no-cache")
		http.Error(w, "404 page not found", http.StatusNotFound)
	}
}

// serve responds with a file. It returns false if the file does not exist.
func (h *staticHandler) serve(w http.ResponseWriter, r *http.Request, name string, status int) bool {
	v := h.variant(r, name)
	f, err := h.fsys.Open(v.file)
	if err != nil {
		return false
	}
	defer f.Close()
	info, err := f.Stat()
	content, seekable := f.(io.ReadSeeker)
	if err != nil || !info.Mode().IsRegular() || !seekable {
		return false
	}
	sent, err := h.metadata(v.file, info, content)
	if err != nil {
		http.Error(w, "internal server error", http.StatusInternalServerError)
		return true
	}
	header := w.Header()
	header.Set("Content-Type", textType(contentType(name), h.isUTF8(name, v, sent)))
	header.Set("ETag", sent.etag)
	header.Set("Cache-Control", cacheControl(name))
	if v.several {
		header.Add("Vary", "Accept-Encoding")
	}
	if v.encoding != "" {
		header.Set("Content-Encoding", v.encoding)
		if r.Header.Get("If-Match") == "" && r.Header.Get("If-Unmodified-Since") == "" { // a failed precondition has no body
			header.Set("Content-Length", strconv.FormatInt(info.Size(), 10))
		}
	}
	h.rules.setHeaders(header, r.URL.Path)
	if status != http.StatusOK {
		header.Set("Cache-Control", "no-cache") // a file may come with the next release
		w = &statusWriter{w, status}
	} else {
		header.Set("Paas-Cache-Control", routerCacheControl)
	}
	http.ServeContent(w, r, name, info.ModTime(), content)
	return true
}

// isUTF8 reports whether the uncompressed file is UTF-8, whichever variant is sent.
func (h *staticHandler) isUTF8(name string, v variant, sent fileMeta) bool {
	if v.encoding == "" {
		return sent.utf8
	}
	f, err := h.fsys.Open(name)
	if err != nil {
		return true // only the compressed file exists
	}
	defer f.Close()
	info, err := f.Stat()
	content, seekable := f.(io.ReadSeeker)
	if err != nil || !seekable {
		return true
	}
	known, err := h.metadata(name, info, content)
	return err != nil || known.utf8
}

// metadata returns the facts of a file. The ETag is a hash of the content, because in an image an unchanged time does not
// prove an unchanged file.
func (h *staticHandler) metadata(name string, info fs.FileInfo, content io.ReadSeeker) (fileMeta, error) {
	h.mu.Lock()
	known, ok := h.known[name]
	h.mu.Unlock()
	if ok && known.size == info.Size() && known.mtime.Equal(info.ModTime()) {
		return known, nil
	}
	sum, judge := sha256.New(), &utf8Validator{}
	if _, err := io.Copy(io.MultiWriter(sum, judge), content); err != nil {
		return fileMeta{}, err
	}
	if _, err := content.Seek(0, io.SeekStart); err != nil {
		return fileMeta{}, err
	}
	known = fileMeta{`"` + hex.EncodeToString(sum.Sum(nil)[:12]) + `"`, judge.ok(), info.Size(), info.ModTime()}
	h.mu.Lock()
	h.known[name] = known
	h.mu.Unlock()
	return known, nil
}

// statusWriter replaces ServeContent's 200.
type statusWriter struct {
	http.ResponseWriter
	status int
}

// WriteHeader sends the page's own status instead of 200.
func (s *statusWriter) WriteHeader(status int) {
	if status == http.StatusOK {
		status = s.status
	}
	s.ResponseWriter.WriteHeader(status)
}
