package main

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster/logline"
)

// Metrics evaluates the operands of "or" separately, and gives them the label "series" if they set it.
func (m *fakeCluster) Metrics(_ context.Context, q api.MetricsQuery) (all []api.Series, _ error) {
	for i, operand := range strings.Split(q.Query, " or ") {
		_, label, labelled := strings.Cut(operand, `"series", "`)
		if !labelled && i == 0 {
			return m.waves(q), nil
		}
		q.Query = operand
		for _, s := range m.waves(q) {
			s.Labels["series"], _, _ = strings.Cut(label, `"`)
			all = append(all, s)
		}
	}
	return all, nil
}

// waves returns a wave for each app, whose height depends on the query. Only one app has errors.
func (m *fakeCluster) waves(q api.MetricsQuery) (all []api.Series) {
	for i, app := range m.Snapshot().Apps {
		a := &app.Info
		if q.App != "" && a.Name != q.App {
			continue
		}
		height := 400 / float64(i+1)
		switch {
		case strings.Contains(q.Query, "duration") && strings.Contains(q.Query, "1000"):
			height = 180
		case strings.Contains(q.Query, "duration"):
			height = 0.18
		case strings.Contains(q.Query, "5xx"):
			height *= a.ErrorShare
		case strings.Contains(q.Query, "instances"):
			height = float64(a.Healthy)
		}
		s := api.Series{Labels: map[string]string{"app": string(a.Name)}}
		for at := q.Start; !at.After(q.End); at = at.Add(q.Step) {
			wave := 0.2*math.Sin(float64(at.Unix())/900+float64(i)) + 0.07*math.Sin(float64(at.Unix())/15*float64(i+2))
			if strings.Contains(q.Query, "instances") {
				wave = 0
			}
			s.Points = append(s.Points, api.Point{At: at, Value: height * (1 + wave)})
		}
		all = append(all, s)
	}
	return all
}

func (m *fakeCluster) SearchOutput(_ context.Context, q logline.Search, send func(mesh.LogLine) error) error {
	if strings.HasPrefix(q.Query, "status:") {
		return m.requests(q, send)
	}
	if q.Process == "run" {
		for i, text := range []string{"12 migrations to do", "0012_taxes: done in 4.1 s", "PAYMENTS_URL is not set"} {
			for _, name := range []string{"run.2000", "run.2002", "run.1204"}[i/2:] {
				ago := map[string]time.Duration{"run.2000": 50 * time.Minute, "run.2002": 30 * time.Minute,
					"run.1204": 4 * time.Minute}[name]
				if err := send(mesh.LogLine{At: m.now.Add(time.Duration(i)*time.Second - ago), Instance: name,
					Source: "app", Text: text + m.remark, App: q.Apps[0]}); err != nil {
					return err
				}
			}
		}
		return nil
	}
	if q.Release != 0 { // a release that did not start
		for i, text := range []string{"reading settings", "connected to the database after 14 ms",
			"no setting for the bank", "PAYMENTS_URL is not set"} {
			level := map[bool]string{true: "error"}[i == 3]
			if err := send(mesh.LogLine{At: m.now.Add(time.Duration(i)*17*time.Millisecond - 14*time.Minute),
				Instance: "web.1", Source: "app", Level: level, Text: text + m.remark, App: q.Apps[0]}); err != nil {
				return err
			}
		}
		return nil
	}
	for i := range min(120, cmp.Or(q.Last, 120)) {
		l := mesh.LogLine{At: m.now.Add(time.Duration(i-120) * time.Second), Instance: fmt.Sprintf("web.%d", i%4+1),
			Source: "app", Text: fmt.Sprintf("GET /orders/%d 200 12 ms%s", i, m.remark), App: q.Apps[0]}
		switch {
		case i == 119:
			l.Level, l.Text = "error", jsonLine
		case i%17 == 3:
			l.Level, l.Text = "warn", "the bank responded after 4812 ms"
		case i%29 == 7:
			l.Level, l.Text = "error", "charge failed \x1b[31mtimeout\x1b[0m after 5000 ms"
		}
		if err := send(l); err != nil {
			return err
		}
	}
	return nil
}

const jsonLine = `{"level":50,"msg":"charge failed","order":4711,"card":{"brand":"visa"},"stack":"Timeout\n    at charge (bank.js:7)"}`

// Logs repeats the last stored line, without a level as replicas do. It then sends m.printed lines a second until ctx ends.
func (m *fakeCluster) Logs(ctx context.Context, q mesh.LogsRequest, send func(mesh.LogLine) error) error {
	if !q.Follow {
		return nil
	}
	m.followers.Add(1)
	defer m.followers.Add(-1)
	if err := send(mesh.LogLine{At: m.now.Add(-time.Second), Instance: "web.4", Source: "app", Text: jsonLine}); err != nil {
		return err
	}
	const tick = 20 * time.Millisecond
	for at, n := time.Now(), 0; ctx.Err() == nil; {
		for due := int(time.Since(at) * time.Duration(m.printed) / time.Second); n < due; n++ {
			if err := send(mesh.LogLine{At: at.Add(time.Duration(n) * time.Second / time.Duration(m.printed)),
				Instance: "web.1", Source: "app", Text: fmt.Sprintf("GET /orders/%d 200 12 ms", n)}); err != nil {
				return err
			}
		}
		select {
		case <-time.After(tick):
		case <-ctx.Done():
		}
	}
	return nil
}

// requests sends rows that serve both as requests and as their statistics.
func (m *fakeCluster) requests(q logline.Search, send func(mesh.LogLine) error) error {
	for i, path := range []string{"/checkout", "/orders/export" + m.remark, "/search", "/"} {
		ms := fmt.Sprint(4800 >> (2 * i))
		l := mesh.LogLine{At: m.now.Add(-time.Duration(i+1) * time.Minute), App: q.Apps[0], Instance: "web.1",
			Fields: map[string]string{"method": "GET", "path": path, "status": []string{"502", "200"}[min(i, 1)], "ms": ms, "p95": ms,
				"slowest": ms, "requests": fmt.Sprint(12 << (3 * i)), "client": fmt.Sprint("192.0.2.", i+1), "agent": "ExampleBot/1.0"}}
		if err := send(l); err != nil {
			return err
		}
	}
	return nil
}
