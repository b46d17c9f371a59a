package observe

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"
	"golang.org/x/sync/errgroup"

	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/server/control"
	"paas/telemetry"
)

const (
	// maxIngestBytes limits a node's batch of logs. maxCopy limits a batch between servers, which is larger because lines
	// gain node names and a metrics batch covers all nodes.
	maxIngestBytes, maxCopy = 16 << 20, 64 << 20
	// maxSearch limits the size of a search request.
	maxSearch = 1 << 20
)

// serveLogs receives the logs of another node's replicas.
func (c *collector) serveLogs(w http.ResponseWriter, r *http.Request) {
	peer := control.CallerOf(r)
	lines, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxIngestBytes))
	if err == nil {
		err = c.ingestLogs(r.Context(), peer.ID, lines)
	}
	switch {
	case cluster.KindOf(err) == cluster.KindInvalid:
		http.Error(w, err.Error(), http.StatusBadRequest)
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// ingestLogs sends a node's lines to every server. It succeeds if at least one server stores them, after which the node
// may discard them. An error of KindInvalid means that a retry cannot succeed.
func (c *collector) ingestLogs(ctx context.Context, node cluster.NodeID, lines []byte) error {
	var streams []logline.Stream
	if err := cbor.Unmarshal(lines, &streams); err != nil {
		return cluster.Invalid("output", "the logs cannot be parsed").Wrap(err)
	}
	st := c.Store.State()
	for i := range streams {
		relabelApp(st, &streams[i])
		if n, err := st.Node(node); err == nil {
			streams[i].Labels = append(streams[i].Labels, "node", n.Name)
		}
	}
	return c.storeLogs(ctx, streams)
}

// relabelApp labels a stream with the current name of its app, which may have been renamed while the node buffered the
// lines. Lines of a destroyed app whose name was reused get no app label.
func relabelApp(st *cluster.State, s *logline.Stream) {
	born := s.Born
	s.Born = 0
	for i := 0; i+1 < len(s.Labels); i += 2 {
		if s.Labels[i] != "app" {
			continue
		}
		if s.Labels[i+1] = string(st.Reporter(cluster.AppName(s.Labels[i+1]), born)); s.Labels[i+1] == "" {
			s.Labels = slices.Delete(s.Labels, i, i+2)
		} else if born == 0 {
			followContainer(st, s.Labels)
		}
		return
	}
}

// followContainer corrects the app label of a container whose app was renamed, if another app took the old name before
// the node learned of the rename. It is for older nodes, which do not send logline.Stream.Born.
func followContainer(st *cluster.State, labels []string) {
	container, at := metric.Label(labels, "container"), slices.Index(labels, "app")+1
	if container == "" || at%2 == 0 || at == len(labels) {
		return
	}
	for _, all := range []iter.Seq[*cluster.Allocation]{st.AllocationsOf(cluster.AppName(labels[at])), st.Allocations()} {
		for a := range all {
			if a.Observed.ContainerID == container && (string(a.App) == labels[at] || string(a.StartedAs) == labels[at]) {
				labels[at] = string(a.App)
				return
			}
		}
	}
}

// storeLogs sends lines to every server and, only on success, to the drains. Nodes resend after a failure, so this
// order gives drains each line once.
func (c *collector) storeLogs(ctx context.Context, streams []logline.Stream) error {
	err := c.replicateLogs(ctx, streams)
	if err == nil {
		c.onLogs(streams)
	}
	return err
}

// replicateLogs sends lines to every server.
func (c *collector) replicateLogs(ctx context.Context, streams []logline.Stream) error {
	text, err := cbor.Marshal(streams)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()
	others := slices.DeleteFunc(c.OtherServers(), func(id cluster.NodeID) bool { return id == c.Self })
	servers := append([]cluster.NodeID{c.Self}, others...)
	errs := make([]error, len(servers))
	var g errgroup.Group
	for i, id := range servers {
		g.Go(func() error {
			errs[i] = c.sendLogs(ctx, id, text)
			return nil
		})
	}
	_ = g.Wait() // the goroutines always return nil
	kept, unkept := 0, 0
	for _, err := range errs {
		switch {
		case err == nil:
			kept++
		case errors.Is(err, errNoStores):
			unkept++
		}
	}
	if kept > 0 {
		c.handleWriteError(text, errs[0])
		for i, id := range others {
			if _, unreachable := errors.AsType[*url.Error](errs[i+1]); unreachable { // otherwise it knows of the failure
				c.recordUndelivered(id, streams)
			}
		}
	}
	if kept > 0 || unkept == len(servers) { // if no server has stores, the node may discard the lines too
		return nil
	}
	return errors.Join(errs...)
}

// sendLogs writes lines to one server's stores. It returns errNoStores if that server has none.
func (c *collector) sendLogs(ctx context.Context, id cluster.NodeID, text []byte) error {
	if id == c.Self {
		if c.stores == nil {
			return errNoStores
		}
		return c.stores.WriteLines(ctx, bytes.NewReader(text))
	}
	resp, err := c.peers.Request(ctx, id, http.MethodPost, "/measurements/lines", bytes.NewReader(text))
	if err != nil {
		return asNoStores(err)
	}
	return resp.Body.Close()
}

// serveLines stores the lines that another server replicates.
func (c *collector) serveLines(w http.ResponseWriter, r *http.Request) {
	lines, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxCopy))
	if err == nil {
		err = c.stores.WriteLines(r.Context(), bytes.NewReader(lines))
	}
	c.handleWriteError(lines, err)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// search calls send for each stored line that matches q, oldest first.
func (c *collector) search(ctx context.Context, q logline.Search, send func(map[string]string) error) error {
	text, err := json.Marshal(q)
	if err != nil {
		return err
	}
	resp, err := c.queryAny(ctx, telemetry.Request{Method: http.MethodPost, Path: "/search"},
		func() string { return "/measurements/search" }, text)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		var refused struct {
			Error string `json:"error"`
		}
		if err := json.NewDecoder(resp.Body).Decode(&refused); err != nil {
			return fmt.Errorf("read the log store's response: %w", err)
		}
		return cluster.Invalid("search", "the search failed").Because("%s", refused.Error).
			WithHint("a query looks like status:502, or like: * | stats by (path) count()")
	}
	for dec := json.NewDecoder(resp.Body); ; {
		var line map[string]string
		if err := dec.Decode(&line); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read logs: %w", err)
		}
		if err := send(line); err != nil {
			return err
		}
	}
}

// statusHeader carries the stores' status code in a response between servers, because Peering treats any status but 2xx
// as a failure of the peer.
const statusHeader = "Stores-Status"

// queryAny sends q and body to the local stores. If they fail, it sends the request to path on the other servers.
func (c *collector) queryAny(
	ctx context.Context, q telemetry.Request, path func() string, body []byte,
) (*http.Response, error) {
	errs := []error{errNoStores}
	if c.stores != nil {
		if body != nil {
			q.Body = bytes.NewReader(body)
		}
		resp, err := c.stores.Do(ctx, q)
		if err == nil {
			return resp, nil
		}
		errs[0] = err
	}
	for _, id := range c.NearestServers() {
		if id == c.Self || ctx.Err() != nil {
			continue
		}
		resp, err := c.peers.Request(ctx, id, q.Method, path(), bytes.NewReader(body))
		if err != nil {
			errs = append(errs, asNoStores(err))
			continue
		}
		if status, err := strconv.Atoi(resp.Header.Get(statusHeader)); err == nil {
			resp.StatusCode = status
		}
		return resp, nil
	}
	return nil, storesUnavailable(errs)
}

// asNoStores returns errNoStores if err is a peer's response that it has no stores, and err otherwise.
func asNoStores(err error) error {
	if err != nil && strings.Contains(err.Error(), errNoStores.Error()) {
		return errNoStores
	}
	return err
}

// storesUnavailable returns the error for a query that failed on every server.
func storesUnavailable(errs []error) error {
	err := errors.Join(errs...)
	if !slices.ContainsFunc(errs, func(err error) bool { return !errors.Is(err, errNoStores) }) {
		return cluster.Errorf(cluster.KindUnavailable, "telemetry", "metrics and logs are not stored").
			Because("%v", errNoStores).
			WithHint("start a server without --no-telemetry").Wrap(err)
	}
	return cluster.Errorf(cluster.KindUnavailable, "telemetry", "metrics and logs are temporarily unavailable").
		Because("the telemetry process is not responding; it restarts automatically if it exited").
		WithHint("try again in a few seconds").Wrap(err)
}

// logSearchService searches the stored logs.
type logSearchService struct{ *collector }

func (s *logSearchService) SearchOutput(ctx context.Context, q logline.Search, send func(mesh.LogLine) error) error {
	if err := q.Validate(); err != nil {
		return err
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return err
	}
	actor := rest.ActorFrom(ctx)
	for _, app := range q.Apps {
		if err := actor.Need(cluster.RoleDeveloper, app); err != nil {
			return err
		}
	}
	if only, everywhere := actor.EffectiveRights().Where(cluster.RoleDeveloper); !everywhere && len(q.Apps) == 0 {
		if len(only) == 0 { // an empty list would select all apps
			return actor.Need(cluster.RoleDeveloper, "")
		}
		q.Apps = only // lines without an app require cluster-wide rights
	}
	for _, app := range q.Apps {
		if _, err := st.App(app); err != nil && (st.CurrentName(app) != app || !s.hasLogs(ctx, app)) {
			return err
		}
	}
	q.Apps = st.WithFormer(q.Apps)
	q.AppsSince = st.NamedAt(q.Apps) // older lines belong to earlier apps with these names
	if !actor.May(cluster.RoleDeveloper, "") {
		q.AppsSince = st.LastNamedAt(q.Apps, time.Now())
	}
	return s.search(ctx, q, func(f map[string]string) error {
		l := lineOf(f)
		l.App = st.CurrentName(l.App)
		return send(l)
	})
}

// hasLogs reports whether any lines of a destroyed app are still stored.
func (s *logSearchService) hasLogs(ctx context.Context, app cluster.AppName) bool {
	any := false
	err := s.search(ctx, logline.Search{Apps: []cluster.AppName{app}, Last: 1}, func(map[string]string) error {
		any = true
		return nil
	})
	return any && err == nil
}

// lineOf converts a search result to its API form.
func lineOf(f map[string]string) mesh.LogLine {
	at, err := time.Parse(time.RFC3339Nano, f["_time"])
	if err != nil { // a row that a query computed
		return mesh.LogLine{Fields: f}
	}
	l := mesh.LogLine{At: at, App: cluster.AppName(f["app"]), Instance: f["instance"], Source: f["source"],
		Release: f["release"], Level: f["level"],
		Node: f["node"], Stderr: f["stream"] == "stderr", Text: f["_msg"]}
	for k, v := range f {
		switch k {
		case "_time", "_msg", "app", "instance", "process", "source", "release", "level", "node", "stream", "container":
		default:
			if l.Fields == nil {
				l.Fields = map[string]string{}
			}
			l.Fields[k] = v
		}
	}
	return l
}
