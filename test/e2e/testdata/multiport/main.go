// Command multiport serves HTTP on several ports, and responds with its app, its version and the port.
// With a URL as its argument or in the query parameter "url", it fetches that instead.
package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

func main() {
	if len(os.Args) > 1 {
		if err := fetch(os.Stdout, os.Args[1]); err != nil {
			log.Fatal(err)
		}
		return
	}
	for _, port := range []string{"80", "9000"} {
		go serve(port)
	}
	serve("8080")
}

func serve(port string) {
	log.Fatal(http.ListenAndServe(":"+port, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if url := r.FormValue("url"); url != "" {
			if err := fetch(w, url); err != nil {
				http.Error(w, err.Error(), http.StatusBadGateway)
			}
			return
		}
		client, _, _ := net.SplitHostPort(r.RemoteAddr)
		local, _, _ := net.SplitHostPort(fmt.Sprint(r.Context().Value(http.LocalAddrContextKey)))
		fmt.Fprintf(w, "%s port %s, release %s, self %t\n", os.Getenv("PAAS_APP"), port, os.Getenv("PAAS_RELEASE"), client == local)
	})))
}

func fetch(to io.Writer, url string) error {
	client := http.Client{Timeout: 15 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Get(url)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, err = io.Copy(to, resp.Body)
	return err
}
