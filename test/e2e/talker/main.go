// Talker is a test app for slow streams and for protocols other than HTTP/1. "talker events" serves a page that records
// events sent every 30 s, and "talker calls" serves only gRPC.
package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
)

const page = `<!doctype html><title>events</title><script>
const began = Date.now(), events = new EventSource("/events")
const note = what => fetch("/notes", {method: "POST", body: what + " after " + Math.round((Date.now() - began) / 1000) +
  " s over " + performance.getEntriesByType("navigation")[0].nextHopProtocol + "\n"})
events.onmessage = e => note("event " + e.data)
events.onerror = () => note("error")
</script>`

func main() {
	l, err := net.Listen("tcp", ":"+os.Getenv("PORT"))
	if err != nil {
		log.Fatal(err)
	}
	if len(os.Args) > 1 && os.Args[1] == "calls" {
		s := grpc.NewServer()
		grpc_health_v1.RegisterHealthServer(s, health.NewServer())
		log.Fatal(s.Serve(l))
	}
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, page) })
	http.HandleFunc("/events", events)
	http.Handle("/notes", &notes{})
	log.Fatal(http.Serve(l, nil))
}

func events(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	for i := 0; ; i++ {
		fmt.Fprintf(w, "data: %d\n\n", i)
		_ = http.NewResponseController(w).Flush()
		select {
		case <-time.After(30 * time.Second):
		case <-r.Context().Done():
			return
		}
	}
}

// notes stores posted text, and serves it.
type notes struct {
	mu   sync.Mutex
	text strings.Builder
}

func (n *notes) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b, _ := io.ReadAll(r.Body)
	n.mu.Lock()
	n.text.Write(b)
	text := n.text.String()
	n.mu.Unlock()
	_, _ = io.WriteString(w, text)
}
