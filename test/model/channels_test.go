//go:build slow

package model

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/observe/notify"
	"paas/server/servertest"
)

// channelsAddress is on the bubble's own network, so no request leaves the process.
const channelsAddress = "127.0.0.1:80"

// channelPatience is the longest wait for a heartbeat or a notification.
const channelPatience = notify.RepeatInterval + 15*time.Second

// modelChannels plays Telegram, ntfy and a monitor of heartbeats. Each channel is named after its kind.
type modelChannels struct {
	// secrets has the secret of each channel that exists.
	secrets map[cluster.TargetKind]string
	// term identifies the leader's term at the last check, and since is when that or the channels last changed.
	term  any
	since time.Time

	mu       sync.Mutex
	requests []channelRequest
}

// channelRequest has the request line, the credentials and the body in its text.
type channelRequest struct {
	at   time.Time
	text string
}

func (c *modelChannels) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // a truncated one fails the comparisons
	c.mu.Lock()
	defer c.mu.Unlock()
	c.requests = append(c.requests, channelRequest{time.Now(), fmt.Sprintf("%s %s %s %s", r.Method, r.URL, r.Header.Get("Authorization"), body)})
}

// received returns the texts of the requests since a time that contain a text.
func (c *modelChannels) received(since time.Time, text string) (all []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range c.requests {
		if !r.at.Before(since) && strings.Contains(r.text, text) {
			all = append(all, r.text)
		}
	}
	return all
}

func channelKinds() []cluster.TargetKind {
	return []cluster.TargetKind{cluster.TargetHeartbeat, cluster.TargetTelegram, cluster.TargetNtfy}
}

// channelWith returns the settings of a channel, and the start of each request that it must get.
func channelWith(kind cluster.TargetKind, secret string) (api.SetAlertTarget, string) {
	url := cluster.Redacted("http://" + channelsAddress)
	switch hidden := cluster.Redacted(secret); kind {
	case cluster.TargetTelegram:
		return api.SetAlertTarget{Kind: kind, URL: url, To: "-100", Password: "1:" + hidden}, "POST /bot1:" + secret + "/sendMessage "
	case cluster.TargetNtfy:
		return api.SetAlertTarget{Kind: kind, URL: url + "/ops", Password: hidden}, "POST / Bearer " + secret + " "
	default:
		return api.SetAlertTarget{Kind: kind, URL: url + "/" + hidden}, "GET /" + secret + " "
	}
}

// listenForChannels starts the fake of the channels, unless it runs.
func (m *model) listenForChannels() {
	if m.channels != nil {
		return
	}
	l, err := servertest.ListenInMemory(channelsAddress)
	if err != nil {
		m.t.Fatal(err)
	}
	m.channels = &modelChannels{secrets: map[cluster.TargetKind]string{}}
	s := &http.Server{Handler: m.channels}
	go func() { _ = s.Serve(l) }() // it ends with Close
	m.t.Cleanup(func() { _ = s.Close() })
}

// setChannels adds or replaces a channel of each kind. If n is odd, it then removes one.
func (m *model) setChannels(_ cluster.AppName, n int) error {
	m.listenForChannels()
	for _, kind := range channelKinds() {
		secret := fmt.Sprintf("secret-%d-x", m.next())
		in, _ := channelWith(kind, secret)
		m.asked = append(m.asked, "channel "+string(kind))
		if _, err := m.client().SetAlertTarget(m.ctx(), cluster.TargetName(kind), in); err != nil {
			return err
		}
		m.channels.secrets[kind], m.channels.term = secret, nil
	}
	if n%2 == 0 {
		return nil
	}
	kind := servertest.Pick(channelKinds(), n/2)
	delete(m.channels.secrets, kind)
	return m.client().RemoveAlertTarget(m.ctx(), cluster.TargetName(kind))
}

// awaitAlert waits until an alert fires and is due at the channels, which it adds if there are none. The model's agents send
// no metrics, so one fires 5 minutes after the start of a leader.
func (m *model) awaitAlert(app cluster.AppName, _ int) error {
	if m.channels == nil || len(m.channels.secrets) == 0 {
		if err := m.prepare(func() error { return m.setChannels(app, 0) }); err != nil {
			return err
		}
	}
	m.frozen = true
	for range 40 {
		if slices.ContainsFunc(slices.Collect(m.state().Alerts()), (*cluster.Alert).Firing) {
			m.checkpoint()
			m.frozen = true
			servertest.PassTime(channelPatience + time.Second)
			return nil
		}
		servertest.PassTime(10 * time.Second)
	}
	return errors.New("no alert fires, although there are no metrics")
}

// observeChannels records the channels. Whenever they or the leader have changed, each must get a test with its own secret.
func (m *model) observeChannels() error {
	c := m.channels
	if c == nil || len(c.secrets) == 0 {
		return nil
	}
	for t := range m.state().AlertTargets() {
		m.facts["channel "+string(t.Name)] = fmt.Sprint(t.Kind, " ", c.secrets[t.Kind])
	}
	if term, _ := m.leader().Server.CurrentTerm(); c.term != any(term) {
		c.term, c.since = term, time.Now()
		return m.testChannels()
	}
	return m.checkDeliveries()
}

func (m *model) testChannels() error {
	c := m.channels
	results, err := m.client().TestAlertTargets(m.ctx(), "")
	listed, unlisted := m.client().AlertTargets(m.ctx())
	if err != nil || unlisted != nil || len(results) != len(c.secrets) {
		return fmt.Errorf("the test of %d channels returns %+v, %v, and their list %v", len(c.secrets), results, err, unlisted)
	}
	if shown := fmt.Sprintf("%+v %+v", results, listed); strings.Contains(shown, "secret-") {
		return fmt.Errorf("the API shows the secret of a channel: %s", shown)
	}
	var errs []error
	for kind, secret := range c.secrets {
		if _, start := channelWith(kind, secret); len(c.received(c.since, start)) == 0 {
			errs = append(errs, fmt.Errorf("%s did not get its test: %+v", kind, results))
		}
	}
	return errors.Join(errs...)
}

// checkDeliveries requires that the heartbeat is regular, that the other channels have received each alert that is no
// longer new, and that nothing goes to a channel that was removed or replaced.
func (m *model) checkDeliveries() error {
	c, recently := m.channels, time.Now().Add(-channelPatience)
	var errs []error
	unexpected := c.received(c.since.Add(time.Millisecond), "")
	for kind, secret := range c.secrets {
		_, start := channelWith(kind, secret)
		unexpected = slices.DeleteFunc(unexpected, func(text string) bool { return strings.HasPrefix(text, start) })
		if kind == cluster.TargetHeartbeat && len(c.received(recently, start)) == 0 {
			errs = append(errs, fmt.Errorf("there was no heartbeat for %s", channelPatience))
		}
		for a := range m.state().Alerts() {
			notified := a.Notified[cluster.TargetName(kind)] == cluster.NotifyFiring
			if a.Firing() && m.sawAlertBefore(a.ID, recently) && c.since.Before(recently) && notified == (kind == cluster.TargetHeartbeat) {
				errs = append(errs, fmt.Errorf("for the alert %s, the notification of %s is %t", a.Rule, kind, notified))
			}
		}
	}
	if len(unexpected) > 0 {
		errs = append(errs, fmt.Errorf("no channel has the address of %q", unexpected))
	}
	return errors.Join(errs...)
}

// sawAlertBefore reports whether a check has seen an alert before a time. Alert.Since is earlier than its firing.
func (m *model) sawAlertBefore(id cluster.AlertID, t time.Time) bool {
	if m.alertsSeen[id].IsZero() {
		m.alertsSeen[id] = time.Now()
	}
	return m.alertsSeen[id].Before(t)
}
