// Command worker is an app whose replica carries as much on every machine: it serves four
// requests at a time, each after 100 ms.
package main

import (
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

func main() {
	workers := make(chan struct{}, 4)
	log.Fatal(http.ListenAndServe(":"+os.Getenv("PORT"), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case workers <- struct{}{}:
		case <-r.Context().Done():
			return
		}
		time.Sleep(100 * time.Millisecond)
		<-workers
		_, _ = io.WriteString(w, "done\n") // the client may be gone
	})))
}
