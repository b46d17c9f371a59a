package router

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"golang.org/x/net/http2"
	"pgregory.net/rapid"
)

// listenForFaults records the errors that the router logs.
func (b *bubble) listenForFaults() {
	b.log = &logged{}
	b.r.log = slog.New(slog.NewTextHandler(b.log, &slog.HandlerOptions{Level: slog.LevelError}))
}

// unharmed wants a router that had no fault and has forgotten all requests.
func (b *bubble) unharmed() error {
	synctest.Wait()
	if lines := b.log.take(); len(lines) > 0 {
		return errors.New(lines[0])
	}
	for _, app := range b.r.Traffic() {
		if app.InFlight > 0 {
			return fmt.Errorf("%d requests are still counted", app.InFlight)
		}
	}
	return nil
}

func drain1k(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	_, _ = w.Write(make([]byte, 1000))
}

// Any sequence of valid and invalid frames ends in responses or a closed connection.
func TestHTTP2NoiseHurtsNothing(t *testing.T) {
	type frame struct {
		kind, flags byte
		stream      uint32
		payload     []byte
	}
	heads := [][]byte{blockOf("GET", "/"), blockOf("POST", "/", "content-length", "5"),
		blockOf("POST", "/", "te", "trailers"), blockOf("HEAD", "/x", "cookie", "a=b", "cookie", "c=d"), {0x82}, {0, 1, 'x', 1, 'y'}}
	frames := rapid.SliceOfN(rapid.Custom(func(d *rapid.T) frame {
		f := frame{byte(rapid.IntRange(0, 10).Draw(d, "kind")),
			byte(rapid.SampledFrom([]int{0, 1, 4, 5, 5, 8, 13, 0x20, 0xff}).Draw(d, "flags")),
			uint32(rapid.IntRange(0, 9).Draw(d, "stream")), nil}
		switch rapid.IntRange(0, 3).Draw(d, "payload") {
		case 0:
			f.payload = rapid.SliceOfN(rapid.Byte(), 0, 40).Draw(d, "bytes")
		case 1:
			f.payload = []byte{0, 0, byte(rapid.IntRange(0, 1).Draw(d, "high")), 5}
		default:
			f.kind, f.flags, f.stream = 1, f.flags|4, f.stream|1
			f.payload = rapid.SampledFrom(heads).Draw(d, "head")
		}
		return f
	}), 1, 40)
	rapid.Check(t, func(drawn *rapid.T) {
		sent := frames.Draw(drawn, "frames")
		synctest.Test(t, func(t *testing.T) {
			serveBubble(t, http.HandlerFunc(drain1k), func(t *testing.T, b *bubble) {
				b.listenForFaults()
				c, err := b.connect2(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				go io.Copy(io.Discard, c)
				_, _ = io.WriteString(c, http2.ClientPreface)
				out := http2.NewFramer(c, nil)
				out.AllowIllegalWrites = true
				_ = out.WriteSettings()
				for _, f := range sent {
					_ = out.WriteRawFrame(http2.FrameType(f.kind), http2.Flags(f.flags), f.stream, f.payload) // the router may have hung up
				}
				synctest.Wait()
				_ = c.NetConn().Close()
				if err := b.unharmed(); err != nil {
					drawn.Error(err)
				}
			})
		})
	})
}

// sentence is a request that a client sends among others.
type sentence struct {
	method, path string
	body         int
	chunked      bool
}

// sendAll sends requests in pieces of a size, until the router hangs up.
func sendAll(c io.Writer, all []sentence, piece int) {
	var text strings.Builder
	for i, q := range all {
		fmt.Fprintf(&text, "%s %s/%d HTTP/1.1\r\nHost: a.localhost\r\n", q.method, q.path, i)
		switch data := strings.Repeat("x", q.body); {
		case !q.chunked:
			fmt.Fprintf(&text, "Content-Length: %d\r\n\r\n%s", q.body, data)
		case q.body > 0:
			fmt.Fprintf(&text, "Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n", q.body, data)
		default:
			text.WriteString("Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n")
		}
	}
	for rest := text.String(); rest != ""; rest = rest[min(piece, len(rest)):] {
		if _, err := io.WriteString(c, rest[:min(piece, len(rest))]); err != nil {
			return
		}
	}
}

// However requests are split into packets, each gets its own response, in order, until the router announces that it
// closes the connection.
func TestRequestsOnOneConnection(t *testing.T) {
	app := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/early") {
			_, _ = io.Copy(io.Discard, r.Body)
		}
		if strings.HasPrefix(r.URL.Path, "/break") {
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("X-Path", r.URL.Path)
		_, _ = io.WriteString(w, r.URL.Path)
		if strings.HasPrefix(r.URL.Path, "/chunks") {
			_ = http.NewResponseController(w).Flush()
			_, _ = io.WriteString(w, "!")
		}
	})
	requests := rapid.SliceOfN(rapid.Custom(func(d *rapid.T) sentence {
		return sentence{rapid.SampledFrom([]string{"GET", "POST", "HEAD", "PUT"}).Draw(d, "method"),
			rapid.SampledFrom([]string{"/plain", "/plain", "/chunks", "/early", "/break"}).Draw(d, "path"),
			rapid.SampledFrom([]int{0, 0, 1, 100, 5000, 50000}).Draw(d, "body"), rapid.Bool().Draw(d, "chunked")}
	}), 1, 12)
	rapid.Check(t, func(drawn *rapid.T) {
		sent, piece := requests.Draw(drawn, "requests"), rapid.SampledFrom([]int{7, 100, 4096, 1 << 20}).Draw(drawn, "piece")
		for i := range sent {
			sent[i].body = min(sent[i].body, 750*piece) // more pieces of one body only take longer
		}
		synctest.Test(t, func(t *testing.T) {
			serveBubble(t, app, func(t *testing.T, b *bubble) {
				b.listenForFaults()
				c := b.connect()
				go sendAll(c, sent, piece)
				br := bufio.NewReader(c)
				for i, q := range sent {
					resp, err := http.ReadResponse(br, &http.Request{Method: q.method})
					if err != nil {
						drawn.Errorf("request %d: %v", i, err)
						return
					}
					body, err := io.ReadAll(resp.Body)
					want := fmt.Sprint(q.path, "/", i)
					if got := resp.Header.Get("X-Path"); err != nil || resp.StatusCode == 200 && got != want ||
						(resp.StatusCode == 502) != (q.path == "/break") {
						drawn.Errorf("request %d, %s: %s, answer to %q, %q, %v", i, want, resp.Status, got, body, err)
						return
					}
					if resp.Close {
						break
					}
				}
				_ = c.Close()
				if err := b.unharmed(); err != nil {
					drawn.Error(err)
				}
			})
		})
	})
}
