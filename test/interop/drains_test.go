//go:build interop

package interop

import (
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
	"paas/server/observe/logdrain"
)

func sendTo(t *testing.T, address string, lines ...logdrain.Line) {
	t.Helper()
	target, err := logdrain.New(&cluster.DrainTarget{URL: address}, loopback)
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	if _, err := target.Send(t.Context(), target.Pack(lines)); err != nil {
		t.Fatal(err)
	}
}

const rsyslogConfig = `global(workDirectory="%s" net.enableDNS="off")
module(load="imtcp")
input(type="imtcp" address="127.0.0.1" port="%s" ruleset="drain")
template(name="fields" type="string" string="%%hostname%% %%app-name%% %%procid%% %%syslogseverity-text%% %%structured-data%% %%msg%%\n")
ruleset(name="drain") { action(type="omfile" file="%s" template="fields") }
`

func TestRsyslogFilesAllPartsOfALongLineUnderItsApp(t *testing.T) {
	address, dir := heldport.Address(t), t.TempDir()
	out := filepath.Join(dir, "messages")
	modules, _ := filepath.Glob(installed(t, "usr/lib/*/rsyslog")) // the pattern is valid
	config := fixture.AddFile(t, dir, "rsyslog.conf", fmt.Sprintf(rsyslogConfig, dir, portOf(address), out))
	start(t, program(t, "usr/sbin/rsyslogd", "-n", "-iNONE", "-M", strings.Join(modules, ":"), "-f", config), address)
	line := func(text string) logdrain.Line {
		return logdrain.Line{Labels: []string{"app", "blog", "instance", "web.1", "node", "h1", "source", "app"},
			Entry: logline.Entry{At: time.Now().UnixNano(), Text: text, Fields: []string{"level", "error"}}}
	}
	long := strings.Repeat("größe=12,", 1480) // 16 KiB
	sendTo(t, "syslog://"+address, line(long), line("last"))
	await.True(t, "the last line is filed", func() bool { return strings.HasSuffix(readFile(out), " last\n") })
	joined := ""
	for message := range strings.Lines(readFile(out)) {
		text, ok := strings.CutPrefix(strings.TrimSuffix(message, "\n"), `h1 blog web.1 err [paas@32473 level="error"] `)
		joined += text
		if !ok {
			t.Errorf("rsyslog filed %.100q", message)
		}
	}
	if joined != long+"last" {
		t.Errorf("got %d bytes, want %d", len(joined), len(long+"last"))
	}
}

func TestPrometheusEndsTheSeriesOfAStoppedReplica(t *testing.T) {
	address, dir := heldport.Address(t), t.TempDir()
	start(t, program(t, "usr/bin/prometheus", "--config.file="+fixture.AddFile(t, dir, "config.yml", ""), "--storage.tsdb.path="+dir,
		"--web.listen-address="+address, "--web.route-prefix=/prom", "--web.enable-remote-write-receiver"), address)
	base := "http://" + address + "/prom"
	await.True(t, "Prometheus is ready", func() bool { return get(base+"/-/ready", nil) })
	const queue = "a \"b\",c=\\\n"
	var stale logdrain.Staleness
	began := time.Now().Add(-time.Minute)
	for step, releases := range [][]string{{"v1"}, {"v1", "v2"}, {"v2"}, {"v2"}, {"v2"}, {"v2"}} {
		var lines []logdrain.Line
		for _, release := range releases {
			r := metric.SampleSet{Labels: []string{"app", "blog", "release", release}}
			r.Add(metric.JoinSeries("jobs", []string{"queue", queue}), 1)
			at := began.Add(time.Duration(step) * metric.SampleInterval)
			stale.Observe(&r, at)
			lines = append(lines, logdrain.MetricLine(&r, at))
		}
		sendTo(t, "prometheus+"+base+[]string{"", "/api/v1/write"}[step%2], append(lines, stale.Markers()...)...)
	}
	for at, want := range map[time.Time]int{began.Add(10 * time.Second): 2, time.Now(): 1} {
		var out struct {
			Data struct {
				Result []struct{ Metric map[string]string }
			}
		}
		query := url.Values{"query": {"jobs"}, "time": {at.UTC().Format(time.RFC3339)}}
		if !get(base+"/api/v1/query?"+query.Encode(), &out) || len(out.Data.Result) != want ||
			out.Data.Result[0].Metric["queue"] != queue {
			t.Errorf("%s after the start: %+v, want %d series", at.Sub(began), out.Data.Result, want)
		}
	}
}

func TestPrometheusAcceptsTheScrapeJobOfTheManual(t *testing.T) {
	_, config, _ := strings.Cut(readFile("../../docs/operate/monitoring.md"), "```yaml\n")
	config, _, _ = strings.Cut(config, "```")
	out, err := program(t, "usr/bin/promtool", "check", "config", "--syntax-only",
		fixture.AddFile(t, t.TempDir(), "config.yml", config)).CombinedOutput()
	if err != nil || !strings.Contains(config, "honor_labels: true") { // without it, Prometheus renames "instance"
		t.Errorf("%v: %s\n%s", err, out, config)
	}
}
