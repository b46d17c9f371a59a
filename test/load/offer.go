package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"time"

	vegeta "github.com/tsenart/vegeta/v12/lib"
)

// steps are rates in requests per second, each until a time since the beginning.
type steps []struct {
	until time.Duration
	rate  float64
}

// Rate returns the rate of the step at the given time.
func (s steps) Rate(at time.Duration) float64 {
	for _, step := range s {
		if at < step.until {
			return step.rate
		}
	}
	return 0
}

// Pace sends requests when they are due, however long responses take.
func (s steps) Pace(elapsed time.Duration, hits uint64) (wait time.Duration, stop bool) {
	from, left := time.Duration(0), float64(hits)
	for _, step := range s {
		if all := step.rate * (step.until - from).Seconds(); left >= all {
			left, from = left-all, step.until
			continue
		}
		due := from + time.Duration(left/step.rate*float64(time.Second))
		return max(0, due-elapsed), false
	}
	return 0, true
}

// response records when a request was sent, how long it took, and why it failed.
type response struct {
	at   time.Time
	took time.Duration
	lost string // the status and its origin, or the error; "" on success
}

// attack offers the load to the app at a port of loopback. The certificate is not checked: it
// is of a cluster that lives for minutes.
func attack(port string, load steps) (all []response) {
	var d net.Dialer
	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return d.DialContext(ctx, "tcp", "127.0.0.1:"+port)
		}}}
	attacker := vegeta.NewAttacker(vegeta.Client(client), vegeta.MaxWorkers(4000))
	target := vegeta.NewStaticTargeter(vegeta.Target{Method: http.MethodGet, URL: "https://load.localhost:" + port + "/"})
	for r := range attacker.Attack(target, load, load[len(load)-1].until, "load") {
		a := response{at: r.Timestamp, took: r.Latency}
		a.lost = whyLost(r)
		all = append(all, a)
	}
	return all
}

// whyLost names the status with the router's code for it, or the error that left a request
// without a response. It returns "" on success.
func whyLost(r *vegeta.Result) string {
	code := r.Headers.Get("X-Router-Error")
	switch {
	case r.Code == http.StatusOK && r.Error == "":
		return ""
	case r.Code == 0:
		return "no answer: " + cmp.Or(r.Error, "the reason is not known")
	case code != "":
		return fmt.Sprintf("%d %s", r.Code, code)
	case r.Code == http.StatusOK:
		return "half an answer: " + r.Error
	}
	return fmt.Sprintf("%d of the app", r.Code)
}
