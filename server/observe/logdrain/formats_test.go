package logdrain

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"paas/cluster/logline"
)

// samples returns one line each of a replica, a router and the cluster.
func samples() []Line {
	at := time.Date(2026, 1, 2, 3, 4, 5, 123456789, time.UTC).UnixNano()
	return []Line{
		{Labels: []string{"app", "blog", "process", "web", "instance", "web.1", "release", "v7", "source", "app", "container",
			"4f2c9e1", "node", "h1"},
			Entry: logline.Entry{At: at, Text: "no \"luck\"\nat all", Fields: []string{"level", "error", "stream", "stderr"}}},
		{Labels: []string{"app", "blog", "source", "router", "node", "h1"},
			Entry: logline.Entry{At: at + 1000, Text: "GET / 200 1.2 ms",
				Fields: []string{"level", "info", "path", `/"]\`, "status", "200"}}},
		{Labels: []string{"source", "platform"}, Entry: logline.Entry{At: at + 2000, Text: "drained"}},
	}
}

func TestFormats(t *testing.T) {
	var syslog strings.Builder
	for _, l := range samples() {
		syslog.WriteString(strings.Join(rfc5424(&l), "\n") + "\n")
	}
	for _, c := range []struct{ name, got, want string }{
		{"syslog", syslog.String(), `<11>1 2026-01-02T03:04:05.123456Z h1 blog web.1 app [paas@32473 release="v7" level="error" stream="stderr"] no "luck"
at all
<14>1 2026-01-02T03:04:05.123457Z h1 blog router router [paas@32473 level="info" path="/\"\]\\" status="200"] GET / 200 1.2 ms
<14>1 2026-01-02T03:04:05.123458Z - paas platform platform - drained
`},
		{"NDJSON", string(encodeNDJSON(samples())), `{"at":"2026-01-02T03:04:05.123456789Z","instance":"web.1","source":"app","stderr":true,"text":"no \"luck\"\nat all","app":"blog","release":"v7","level":"error","node_name":"h1"}
{"at":"2026-01-02T03:04:05.123457789Z","instance":"","source":"router","text":"GET / 200 1.2 ms","app":"blog","level":"info","node_name":"h1","fields":{"path":"/\"]\\","status":"200"}}
{"at":"2026-01-02T03:04:05.123458789Z","instance":"","source":"platform","text":"drained"}
`},
		{"Loki", indented(t, encodeLoki(samples())), indented(t, []byte(`{"streams":[
			{"stream":{"app":"blog","process":"web","source":"app"},"values":[["1767323045123456789","no \"luck\"\nat all",{"instance":"web.1","level":"error","node":"h1","release":"v7","stream":"stderr"}]]},
			{"stream":{"app":"blog","source":"router"},"values":[["1767323045123457789","GET / 200 1.2 ms",{"level":"info","node":"h1","path":"/\"]\\","status":"200"}]]},
			{"stream":{"source":"platform"},"values":[["1767323045123458789","drained",{}]]}]}`))},
		{"OTLP", indented(t, encodeOTLP(samples())), indented(t, []byte(`{"resourceLogs":[
			{"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"blog"}},{"key":"paas.process","value":{"stringValue":"web"}},
				{"key":"service.instance.id","value":{"stringValue":"web.1"}},{"key":"service.version","value":{"stringValue":"v7"}},
				{"key":"paas.source","value":{"stringValue":"app"}},{"key":"host.name","value":{"stringValue":"h1"}}]},
			 "scopeLogs":[{"scope":{"name":"paas"},"logRecords":[{"timeUnixNano":"1767323045123456789","severityNumber":17,"severityText":"ERROR",
				"body":{"stringValue":"no \"luck\"\nat all"},"attributes":[{"key":"stream","value":{"stringValue":"stderr"}}]}]}]},
			{"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"blog"}},{"key":"paas.source","value":{"stringValue":"router"}},{"key":"host.name","value":{"stringValue":"h1"}}]},
			 "scopeLogs":[{"scope":{"name":"paas"},"logRecords":[{"timeUnixNano":"1767323045123457789","severityNumber":9,"severityText":"INFO",
				"body":{"stringValue":"GET / 200 1.2 ms"},"attributes":[{"key":"path","value":{"stringValue":"/\"]\\"}},{"key":"status","value":{"stringValue":"200"}}]}]}]},
			{"resource":{"attributes":[{"key":"paas.source","value":{"stringValue":"platform"}},{"key":"service.name","value":{"stringValue":"paas"}}]},
			 "scopeLogs":[{"scope":{"name":"paas"},"logRecords":[{"timeUnixNano":"1767323045123458789","body":{"stringValue":"drained"}}]}]}]}`))},
	} {
		if diff := cmp.Diff(c.want, c.got); diff != "" {
			t.Errorf("%s: -want +got\n%s", c.name, diff)
		}
	}
}

func indented(t *testing.T, text []byte) string {
	t.Helper()
	var v any
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	out, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}

func TestLinesThatACollectorRejectsAreCounted(t *testing.T) {
	for body, want := range map[string]int{
		``: 0, `{}`: 0, `{"partialSuccess":{}}`: 0, `nonsense`: 0, `{"partialSuccess":{"rejectedLogRecords":"0","errorMessage":"a warning"}}`: 0,
		`{"partialSuccess":{"rejectedLogRecords":"3","errorMessage":"too old"}}`: 3, `{"partialSuccess":{"rejectedLogRecords":4}}`: 4,
	} {
		no, _ := checkOTLPResponse([]byte(body)).(*Refusal)
		if got := 0; no != nil {
			if got = no.Lines; got != want || !no.Final {
				t.Errorf("%s: %+v", body, no)
			}
		} else if want != 0 {
			t.Errorf("%s: nothing was refused, want %d", body, want)
		}
	}
}

func FuzzCollectorAnswer(f *testing.F) {
	f.Add([]byte(`{"partialSuccess":{"rejectedLogRecords":"3","errorMessage":"too old"}}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		if no, ok := checkOTLPResponse(body).(*Refusal); ok && (no.Lines < 1 || strings.ContainsAny(no.Why, "\n\x1b")) {
			t.Errorf("%q: %+v", body, no)
		}
	})
}
