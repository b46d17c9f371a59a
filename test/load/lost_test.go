package main

import (
	"errors"
	"net/http"
	"testing"
	"time"

	vegeta "github.com/tsenart/vegeta/v12/lib"
)

func TestLossesExplainThemselves(t *testing.T) {
	began := time.Unix(1000, 0)
	at := func(s float64) time.Time { return began.Add(time.Duration(s * float64(time.Second))) }
	got := lossesOf([]response{
		{at(1), time.Second, ""},
		{at(38.9), 30 * time.Second, "504 H-timeout"},
		{at(38.1), 31 * time.Second, "504 H-timeout"},
		{at(38.5), 0, "no answer: EOF"},
		{at(7), time.Second, "503 H-busy"},
	}, began)
	want := "\nlost requests by the second of the run in which they were sent\n\n" +
		"| 7 s | 1 by 503 H-busy after 1.0 to 1.0 s |\n| 38 s | 2 by 504 H-timeout after 30.0 to 31.0 s |\n| 38 s | 1 by no answer: EOF after 0.0 to 0.0 s |\n"
	if got.String() != want || got.all() != 4 {
		t.Errorf("%d lost: %s\nwant %s", got.all(), got, want)
	}
	if none := lossesOf([]response{{at: began}}, began); none.String() != "" || none.all() != 0 {
		t.Errorf("nothing was lost: %q", none)
	}
}

func TestEachLossHasAReason(t *testing.T) {
	router := http.Header{"X-Router-Error": {"H-busy"}}
	for want, r := range map[string]vegeta.Result{
		"":                                   {Code: 200},
		"503 H-busy":                         {Code: 503, Headers: router, Error: "503 Service Unavailable"},
		"500 of the app":                     {Code: 500, Error: "500 Internal Server Error"},
		"no answer: EOF":                     {Error: errors.New("EOF").Error()},
		"half an answer: cut":                {Code: 200, Error: "cut"},
		"no answer: the reason is not known": {},
	} {
		if got := whyLost(&r); got != want {
			t.Errorf("%+v: %q, want %q", r, got, want)
		}
	}
}
