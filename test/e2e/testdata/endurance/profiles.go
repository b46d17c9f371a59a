// TestEndurance adds this file to the program, so that a server shows its goroutines and its heap.
package main

import (
	"net/http"
	_ "net/http/pprof"
	"os"
)

func init() {
	if len(os.Args) > 1 && os.Args[1] == "up" {
		go func() { panic(http.ListenAndServe(os.Getenv("PAAS_TEST_PROFILES"), nil)) }()
	}
}
