//go:build e2e && bench

package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// BenchmarkScaleHost measures the CPU time of one "paas up" with 50 and with 500 apps. Each app has 15 variables and a
// domain, but no replica. The time excludes the process that stores metrics. Run it with -benchtime 1x.
func BenchmarkScaleHost(b *testing.B) {
	h := &scaleHost{host: newHost(b), config: map[string]string{}}
	for i := range 15 {
		h.config[fmt.Sprintf("SOME_SETTING_%02d", i)] = strings.Repeat("x", 42)
	}
	site := h.site("site")
	h.rollOut(site)
	h.must(site.dir, "scale", "web=0")
	h.client.CloseIdleConnections() // an idle host has no open connections to its router
	h.api, h.token = h.operator("admin")
	h.api.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	h.signIn()
	h.mustCall("PATCH", "/v1/apps/site/config", map[string]any{"set": h.config})
	for range 500 { // fills the history and the audit log, so that both sizes have as much of them
		h.changeConfig()
	}
	var small time.Duration
	for _, apps := range []int{50, 500} {
		h.growTo(apps)
		h.settle()
		run := func(name string, f func(*testing.B)) {
			b.Run(fmt.Sprintf("apps=%d/%s", apps, name), func(b *testing.B) {
				h.t = b
				b.ReportMetric(0, "ns/op")
				f(b)
			})
			h.t = b
		}
		if apps == 500 {
			run("idle", func(b *testing.B) { b.ReportMetric(100*h.idleShare(), "cpu-%") })
		}
		for _, c := range []struct{ name, path string }{
			{"overview", "/"}, {"palette", "/palette"}, {"cluster", "/cluster"},
			{"api-apps", "/v1/apps"}, {"api-apps-page", "/v1/apps?limit=25"},
		} {
			run(c.name, func(b *testing.B) { h.measureGet(b, c.path) })
		}
		run("config-change", func(b *testing.B) {
			each := h.measure(b, h.changeConfig)
			if apps == 50 {
				small = each
			} else if small > 0 {
				b.ReportMetric(float64(each)/float64(small), "x-of-50-apps")
			}
		})
	}
}

// scaleHost is a host with a client for its API and its dashboard.
type scaleHost struct {
	*host
	api           *http.Client
	token, cookie string
	config        map[string]string
	apps, changes int
}

// call returns the status and the body of a response.
func (h *scaleHost) call(method, path string, in any) (int, []byte) {
	h.t.Helper()
	var body []byte
	if in != nil {
		body, _ = json.Marshal(in)
	}
	req, err := http.NewRequest(method, "https://"+h.listen+path, bytes.NewReader(body))
	if err != nil {
		h.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	if strings.HasPrefix(path, "/v1/") {
		req.Header.Set("Authorization", "Bearer "+h.token)
	} else {
		req.Header.Set("Cookie", h.cookie)
	}
	res, err := h.api.Do(req)
	if err != nil {
		h.t.Fatal(err)
	}
	defer res.Body.Close()
	if body, err = io.ReadAll(res.Body); err != nil {
		h.t.Fatal(err)
	}
	return res.StatusCode, body
}

func (h *scaleHost) mustCall(method, path string, in any) []byte {
	h.t.Helper()
	status, body := h.call(method, path, in)
	if status >= 300 {
		h.t.Fatalf("%s %s: %d %.300s", method, path, status, body)
	}
	return body
}

// callForField returns one string of a JSON response.
func (h *scaleHost) callForField(name, method, path string, in any) string {
	h.t.Helper()
	var out map[string]any
	body := h.mustCall(method, path, in)
	_ = json.Unmarshal(body, &out) // the field is then missing
	value, _ := out[name].(string)
	if value == "" {
		h.t.Fatalf("%s %s: no %s in %.300s", method, path, name, body)
	}
	return value
}

// signIn starts a new dashboard session.
func (h *scaleHost) signIn() {
	link, err := url.Parse(h.callForField("url", "POST", "/v1/login-links", struct{}{}))
	if err != nil {
		h.t.Fatal(err)
	}
	res, err := h.api.PostForm("https://"+h.listen+link.Path, link.Query())
	if err != nil {
		h.t.Fatal(err)
	}
	defer res.Body.Close()
	if h.cookie, _, _ = strings.Cut(res.Header.Get("Set-Cookie"), ";"); h.cookie == "" {
		h.t.Fatalf("signing in: %s, and no cookie", res.Status)
	}
}

func (h *scaleHost) growTo(apps int) {
	for ; h.apps+1 < apps; h.apps++ { // the site is an app, too
		name := fmt.Sprintf("app-%03d", h.apps)
		h.mustCall("POST", "/v1/apps", map[string]any{"name": name})
		h.mustCall("PATCH", "/v1/apps/"+name+"/config", map[string]any{"set": h.config})
		h.mustCall("POST", "/v1/apps/"+name+"/domains", map[string]any{"host": name + ".test"})
	}
}

// changeConfig changes a variable of the site, and waits for the deployment.
func (h *scaleHost) changeConfig() {
	h.changes++
	set := map[string]any{"set": map[string]string{"N": strconv.Itoa(h.changes)}}
	h.mustCall("GET", "/v1/apps/site/deployments/"+h.callForField("deployment", "PATCH", "/v1/apps/site/config", set)+"/watch", nil)
}

// cpu returns the server's CPU time. Unlike cpuOf, it is exact to the nanosecond.
func (h *scaleHost) cpu() (sum time.Duration) {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", h.cmd.Process.Pid))
	for _, name := range files {
		text, _ := os.ReadFile(name) // the thread may have ended
		first, _, _ := strings.Cut(string(text), " ")
		ns, _ := strconv.ParseInt(first, 10, 64)
		sum += time.Duration(ns)
	}
	if sum == 0 {
		h.t.Fatal("the kernel reports no schedstat")
	}
	return sum
}

// settle waits until the server has finished the work that follows new apps, such as their certificates.
func (h *scaleHost) settle() {
	h.await("the server is idle", 2*time.Minute, func() string {
		const window, busy = 5 * time.Second, 250 * time.Millisecond
		before := h.cpu()
		<-time.After(window)
		if used := h.cpu() - before; used > busy {
			return fmt.Sprintf("it used %v in %v", used, window)
		}
		return ""
	})
}

// idleShare returns the share of one core that the server uses without requests.
func (h *scaleHost) idleShare() float64 {
	before, began := h.cpu(), time.Now()
	<-time.After(2 * time.Minute) // a multiple of the intervals of metrics, alerts and forced garbage collections
	return float64(h.cpu()-before) / float64(time.Since(began))
}

// measure reports and returns the server's CPU time per call of op: the median of 5 rounds.
func (h *scaleHost) measure(b *testing.B, op func()) time.Duration {
	const calls = 30
	var rounds []time.Duration
	for range 5 {
		before := h.cpu()
		for range calls {
			op()
		}
		rounds = append(rounds, (h.cpu()-before)/calls)
	}
	slices.Sort(rounds)
	b.ReportMetric(rounds[2].Seconds()*1000, "cpu-ms/op")
	return rounds[2]
}

// measureGet measures a page or a list. The dashboard shares metrics among the requests of a session for a few seconds,
// so it also reports the cost of a request that finds none.
func (h *scaleHost) measureGet(b *testing.B, path string) {
	status, body := h.call("GET", path, nil)
	if status != http.StatusOK && bytes.Contains(body, []byte("query.limit is not known")) {
		b.Skip("this version has no paging")
	}
	b.ReportMetric(float64(len(body))/1000, "KB")
	h.measure(b, func() { h.mustCall("GET", path, nil) })
	if path != "/" {
		return
	}
	var cold []time.Duration
	for range 15 {
		h.signIn()
		<-time.After(100 * time.Millisecond) // the work that follows the new token ends
		before := h.cpu()
		h.mustCall("GET", path, nil)
		cold = append(cold, h.cpu()-before)
	}
	b.ReportMetric(percentile(cold, 50).Seconds()*1000, "uncached-cpu-ms")
}
