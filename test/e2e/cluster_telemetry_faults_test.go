//go:build e2e && faults

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
)

// TestFaultClusterTelemetry kills the telemetry processes, fills a server's disk and loses a server, all under load. No
// request or deploy fails, and each server catches up on the data that it missed.
func TestFaultClusterTelemetry(t *testing.T) {
	f, entry, dir := newDrill(t, plan{disk: "300M"})
	f.must(dir, "scale", "web=4")
	f.settled("shop", 4, time.Minute)
	traffic := entry.load("https://shop.localhost/", "version=", 100)
	f.await("the load is on", 20*time.Second, func() string { return traffic.atLeast(0, 400) })
	f.await("every server has measurements", time.Minute, func() string {
		return f.missingIn(f.servers(), time.Now().Add(-10*time.Second))
	})

	for range drillRounds(3) {
		for _, m := range f.servers() {
			if err := syscall.Kill(m.telemetry(), syscall.SIGKILL); err != nil {
				t.Errorf("%s: %v", m.name, err)
			}
		}
		f.must(dir, "restart", "web")
		killed := time.Now()
		f.await("all have measurements of that time", time.Minute, func() string {
			if time.Since(killed) < 10*time.Second {
				return "not yet"
			}
			return f.missingIn(f.servers(), killed.Add(8*time.Second))
		})
	}

	m := f.leader()
	f.bed.must(t, "exec", m.index, "sh", "-c", `dd if=/dev/zero of="$HOST_DATA/filler" bs=64k 2>/dev/null; true`)
	f.via(f.followers()[0]).must(dir, "restart", "web", "-a", "shop")
	f.bed.must(t, "exec", m.index, "sh", "-c", `rm -f "$HOST_DATA/filler"`)
	f.await("the server whose disk was full has measurements again", time.Minute,
		func() string { return f.missingIn([]*member{m}, time.Now().Add(-10*time.Second)) })

	lost := f.followers()[0]
	gone := time.Now()
	lost.powerOff()
	f.must(dir, "restart", "web")
	f.awaitTrue("the lost server was missed for a while", time.Minute, func() bool {
		return time.Since(gone) >= 25*time.Second
	})
	between := time.Now().Add(-5 * time.Second)
	lost.powerOn()
	f.allUp(time.Minute)
	f.await("it has what was measured without it", time.Minute, func() string { return f.missingIn([]*member{lost}, between) })
	traffic.stop(t)
}

// TestFaultLogsAreBackfilled checks that a server copies the logs that it missed while it was down or partitioned, and
// that the others copy the logs that only it has stored.
func TestFaultLogsAreBackfilled(t *testing.T) {
	f := newFleet(t, plan{servers: 3, disk: "1G"})
	dir := f.repo("probe")
	f.must(dir, "apps", "create", "shop")
	f.push(dir)
	awaitLine := func(m *member, text string, sources ...cluster.LogSource) {
		t.Helper()
		f.await(m.name+" has logged "+text+" once", 45*time.Second, func() string {
			if count, err := m.countLines(text, sources...); !bytes.Contains(count, []byte(`"n":"1"`)) {
				return fmt.Sprintf("%s %v", count, err)
			}
			return ""
		})
	}
	for round, fault := range []string{"crash", "crash", "crash", "partition"} {
		leader, absent, app := f.leader(), f.followers()[0], fmt.Sprint(fault, "-", round)
		if fault == "crash" {
			absent.end(syscall.SIGKILL)
		} else {
			f.bed.must(t, "cut", absent.index)
			f.awaitTime(time.Now().Add(15 * time.Second)) // until its connections have timed out
			f.bed.must(t, "exec", absent.index, "curl", "-sk", "--noproxy", "*", "--max-time", "40",
				"--resolve", "shop.localhost:443:"+absent.addr, "https://shop.localhost/while-partitioned")
			awaitLine(absent, "/while-partitioned")
		}
		f.via(leader).must(f.home, "apps", "create", app)
		awaitLine(leader, app, cluster.LogSourceAudit)
		f.awaitTime(time.Now().Add(12 * time.Second)) // a backfill always includes the last 10 seconds
		if fault == "crash" {
			absent.start()
		} else {
			f.bed.must(t, "heal")
		}
		f.allUp(time.Minute)
		awaitLine(absent, app, cluster.LogSourceAudit)
	}
	for _, m := range f.servers() {
		awaitLine(m, "/while-partitioned")
		awaitLine(m, "partition-3", cluster.LogSourceAudit) // the second backfill has not duplicated it
	}
}

// missingIn reports which of the servers have no sample at a time.
func (f *fleet) missingIn(servers []*member, at time.Time) string {
	for _, m := range servers {
		if n, err := m.storedSamples(at); err != nil || n == 0 {
			return fmt.Sprintf("%s has %d measurements of %s: %v", m.name, n, at.Format(time.TimeOnly), err)
		}
	}
	return ""
}

// storeClient returns a client for a server's own store.
func (m *member) storeClient() *http.Client {
	socket := filepath.Join("/proc", strconv.Itoa(m.telemetry()), "cwd", "telemetry.sock")
	return &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", socket)
		}}}
}

// countLines returns the number of lines with a phrase in a server's own store, as JSON.
func (m *member) countLines(phrase string, sources ...cluster.LogSource) ([]byte, error) {
	search, err := json.Marshal(logline.Search{
		Sources: sources, Since: time.Now().Add(-time.Hour), Query: strconv.Quote(phrase) + " | stats count() n",
	})
	if err != nil {
		return nil, err
	}
	resp, err := m.storeClient().Post("http://telemetry/search", "application/json", bytes.NewReader(search))
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}

// storedSamples counts the samples at a time in a server's own store.
func (m *member) storedSamples(at time.Time) (int, error) {
	resp, err := m.storeClient().Get("http://telemetry/api/v1/query?" +
		url.Values{"query": {"count(last_over_time(paas_node_up[8s]))"}, "time": {fmt.Sprint(at.Unix())}}.Encode())
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	var out struct {
		Data struct{ Result []struct{ Value [2]any } }
	}
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return 0, err
	}
	if len(out.Data.Result) == 0 {
		return 0, nil
	}
	return strconv.Atoi(fmt.Sprint(out.Data.Result[0].Value[1]))
}

// telemetry returns the PID of the member's telemetry process, or 0 if it does not run.
func (m *member) telemetry() int {
	tasks, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", m.pid))
	if err != nil {
		return 0
	}
	for _, task := range tasks {
		children, _ := os.ReadFile(task) // the thread may have ended
		for _, child := range strings.Fields(string(children)) {
			if line, _ := os.ReadFile("/proc/" + child + "/cmdline"); strings.Contains(string(line), "telemetry-stores") {
				pid, _ := strconv.Atoi(child) // the kernel writes numbers only
				return pid
			}
		}
	}
	return 0
}
