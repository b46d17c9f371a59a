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
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"
	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/telemetry"
)

const (
	// maxOutput bounds what one host sends at once, and maxCopy what a server sends on: the names of
	// hosts are added to lines, and a batch holds what all hosts measured.
	maxOutput, maxCopy = 16 << 20, 64 << 20
	// maxSearch bounds the question of a search.
	maxSearch = 1 << 20
)

// serveOutput takes what another host's replicas print.
func (m *measurements) serveOutput(w http.ResponseWriter, r *http.Request) {
	peer := control.CallerOf(r)
	lines, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxOutput))
	if err == nil {
		err = m.takeOutput(r.Context(), peer.ID, lines)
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

// takeOutput gives a host's lines to every server. One copy is enough for the host to forget
// them; it is an error if there is none, and one of KindInvalid if they never can be kept.
func (m *measurements) takeOutput(ctx context.Context, node cluster.NodeID, lines []byte) error {
	var streams []cluster.OutputStream
	if err := cbor.Unmarshal(lines, &streams); err != nil {
		return cluster.Invalid("output", "the output cannot be read").Wrap(err)
	}
	st := m.Store.State()
	for i := range streams {
		attribute(st, &streams[i])
		if n, err := st.Node(node); err == nil {
			streams[i].Labels = append(streams[i].Labels, "node", n.Name)
		}
	}
	return m.keepOutput(ctx, streams)
}

// attribute labels a stream with the current name of its app: lines may wait on a node while names change. The lines
// of a destroyed app whose name is taken again belong to no app.
func attribute(st *cluster.State, s *cluster.OutputStream) {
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

// followContainer corrects the app in the labels of a container whose app was renamed, if another app has taken the
// old name before the host heard of it. It is for older nodes, which do not send OutputStream.Born.
func followContainer(st *cluster.State, labels []string) {
	container, at := labelOf(labels, "container"), slices.Index(labels, "app")+1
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

// keepOutput gives lines to every server, and then to drains: a host sends again what could
// not be kept, and drains get each line once.
func (m *measurements) keepOutput(ctx context.Context, streams []cluster.OutputStream) error {
	err := m.spread(ctx, streams)
	if err == nil {
		m.kept(streams)
	}
	return err
}

// spread gives lines to every server.
func (m *measurements) spread(ctx context.Context, streams []cluster.OutputStream) error {
	text, err := cbor.Marshal(streams)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, handTime)
	defer cancel()
	servers := append([]cluster.NodeID{m.Self}, slices.DeleteFunc(m.OtherServers(), func(id cluster.NodeID) bool { return id == m.Self })...)
	errs := make([]error, len(servers))
	var g errgroup.Group
	for i, id := range servers {
		g.Go(func() error {
			errs[i] = m.giveOutput(ctx, id, text)
			return nil
		})
	}
	_ = g.Wait() // none returns an error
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
		m.notStored(text, errs[0])
	}
	if kept > 0 || unkept == len(servers) { // else no server keeps any, and the host need not either
		return nil
	}
	return errors.Join(errs...)
}

// giveOutput gives lines to one server's stores. errNoStores says that it has none.
func (m *measurements) giveOutput(ctx context.Context, id cluster.NodeID, text []byte) error {
	if id == m.Self {
		if m.stores == nil {
			return errNoStores
		}
		return m.stores.WriteLines(ctx, bytes.NewReader(text))
	}
	resp, err := m.peers.Request(ctx, id, http.MethodPost, "/measurements/lines", bytes.NewReader(text))
	if err != nil {
		return withoutStores(err)
	}
	return resp.Body.Close()
}

// serveLines takes another server's copy.
func (m *measurements) serveLines(w http.ResponseWriter, r *http.Request) {
	lines, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxCopy))
	if err == nil {
		err = m.stores.WriteLines(r.Context(), bytes.NewReader(lines))
	}
	m.notStored(lines, err)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// search calls send for each line that is kept and that q chooses, the oldest first.
func (m *measurements) search(ctx context.Context, q cluster.OutputSearch, send func(map[string]string) error) error {
	text, err := json.Marshal(q)
	if err != nil {
		return err
	}
	resp, err := m.askAny(ctx, telemetry.Question{Method: http.MethodPost, Path: "/search"}, "/measurements/search", text)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		var refused struct {
			Error string `json:"error"`
		}
		if err := json.NewDecoder(resp.Body).Decode(&refused); err != nil {
			return fmt.Errorf("read the answer of the measurements' stores: %w", err)
		}
		return cluster.Invalid("search", "the search has no answer").Because("%s", refused.Error).
			WithHint("a query looks like status:502, or like: * | stats by (path) count()")
	}
	for dec := json.NewDecoder(resp.Body); ; {
		var line map[string]string
		if err := dec.Decode(&line); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read lines: %w", err)
		}
		if err := send(line); err != nil {
			return err
		}
	}
}

// statusHeader is the status of the stores' answer when another server passes it on: peering
// takes everything but 2xx for a failure of that server.
const statusHeader = "Stores-Status"

// askAny asks this server's stores, or another server's if these do not answer: there the
// question is at path, and body is sent with it.
func (m *measurements) askAny(ctx context.Context, q telemetry.Question, path string, body []byte) (*http.Response, error) {
	errs := []error{errNoStores}
	if m.stores != nil {
		if body != nil {
			q.Body = bytes.NewReader(body)
		}
		resp, err := m.stores.Ask(ctx, q)
		if err == nil {
			return resp, nil
		}
		errs[0] = err
	}
	for _, id := range m.NearestServers() {
		if id == m.Self || ctx.Err() != nil {
			continue
		}
		resp, err := m.peers.Request(ctx, id, q.Method, path, bytes.NewReader(body))
		if err != nil {
			errs = append(errs, withoutStores(err))
			continue
		}
		if status, err := strconv.Atoi(resp.Header.Get(statusHeader)); err == nil {
			resp.StatusCode = status
		}
		return resp, nil
	}
	return nil, unanswerable(errs)
}

// withoutStores is errNoStores for a server that answered that it has none.
func withoutStores(err error) error {
	if err != nil && strings.Contains(err.Error(), errNoStores.Error()) {
		return errNoStores
	}
	return err
}

// unanswerable says why no server's stores answer.
func unanswerable(errs []error) error {
	err := errors.Join(errs...)
	if !slices.ContainsFunc(errs, func(err error) bool { return !errors.Is(err, errNoStores) }) {
		return cluster.Errorf(cluster.KindUnavailable, "telemetry", "nothing is kept of what was measured or printed").Because("%v", errNoStores).
			WithHint("start a server without --no-telemetry").Wrap(err)
	}
	return cluster.Errorf(cluster.KindUnavailable, "telemetry", "what was measured or printed cannot be read at the moment").
		Because("the process that keeps it does not answer, and is started again if it ended").WithHint("try again in a few seconds").Wrap(err)
}

// outputService implements api.OutputService.
type outputService struct{ *measurements }

// SearchOutput implements api.OutputService.
func (s *outputService) SearchOutput(ctx context.Context, q cluster.OutputSearch, send func(mesh.LogLine) error) error {
	if err := q.Validate(); err != nil {
		return err
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return err
	}
	actor := api.ActorFrom(ctx)
	for _, app := range q.Apps {
		if err := actor.Need(cluster.RoleDeveloper, app); err != nil {
			return err
		}
	}
	if only, everywhere := actor.Held().Where(cluster.RoleDeveloper); !everywhere && len(q.Apps) == 0 {
		if len(only) == 0 { // no apps would mean all
			return actor.Need(cluster.RoleDeveloper, "")
		}
		q.Apps = only // what belongs to no app is for those who may see the whole cluster
	}
	for _, app := range q.Apps {
		if _, err := st.App(app); err != nil && (st.Called(app) != app || !s.wrote(ctx, app)) {
			return err
		}
	}
	q.Apps = st.WithFormer(q.Apps)
	q.AppsSince = st.NamedAt(q.Apps) // older lines are those of other apps that had these names
	if !actor.May(cluster.RoleDeveloper, "") {
		q.AppsSince = st.LastNamedAt(q.Apps, time.Now())
	}
	return s.search(ctx, q, func(f map[string]string) error {
		l := lineOf(f)
		l.App = st.Called(l.App)
		return send(l)
	})
}

// wrote reports whether anything is kept of an app that is there no more.
func (s *outputService) wrote(ctx context.Context, app cluster.AppName) bool {
	any := false
	err := s.search(ctx, cluster.OutputSearch{Apps: []cluster.AppName{app}, Last: 1}, func(map[string]string) error {
		any = true
		return nil
	})
	return any && err == nil
}

// lineOf is a found line as the API sends it.
func lineOf(f map[string]string) mesh.LogLine {
	at, err := time.Parse(time.RFC3339Nano, f["_time"])
	if err != nil { // a row that a query computed
		return mesh.LogLine{Fields: f}
	}
	l := mesh.LogLine{At: at, App: cluster.AppName(f["app"]), Instance: f["instance"], Source: f["source"], Release: f["release"], Level: f["level"],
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
