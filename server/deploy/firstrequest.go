package deploy

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/server/diagnosis"
	"paas/server/fleet"
	"paas/wait"
)

const (
	// firstRequestTime limits each wait: for the response, for the report of a crash, and for the log.
	firstRequestTime = 2 * time.Second
	// logDelay lets an app log an error after its response.
	logDelay = 200 * time.Millisecond
	// maxResponseBytes limits what is read of the response.
	maxResponseBytes = 256 << 10
)

// checkFirstRequest requests / from an app's first release, of which the health check has only seen an open port. It warns
// of a crash or a server error. Anything else proves nothing: the app may be slow, or use another protocol.
func (s *Session) checkFirstRequest(ctx context.Context) {
	st := s.d.Store.State()
	rel, replica := uncheckedReplica(st, s.App, s.Result.Deployment)
	if replica == nil {
		return
	}
	node, err := s.d.releaser.node(replica.Node)
	if err != nil {
		return
	}
	to := mesh.ConnectRequest{App: rel.App, Instance: replica.Instance(), Allocation: replica.ID, Port: rel.Processes[replica.Type].Port}
	switch status, err := requestRoot(ctx, node, to, s.d.AppURL(st, rel.App)); {
	case status >= http.StatusInternalServerError:
		s.Report.Warn(fmt.Sprintf("%s is deployed, but responded to GET / with status %d", rel.Version, status))
	case errors.Is(err, io.ErrUnexpectedEOF) && s.d.awaitCrash(ctx, replica):
		s.Report.Warn(fmt.Sprintf("%s is deployed, but %s crashed on GET /", rel.Version, replica.Instance()))
	default:
		return
	}
	log := recentLog(ctx, node, replica)
	for _, line := range fleet.Tail(log, fleet.CrashLogLines, fleet.CrashLogBytes) {
		s.Report.Warn(replica.Instance() + " | " + line) // a terminal hides plain lines when their step succeeds
	}
	for line := range strings.SplitSeq(diagnosis.OfRequest(st, s.App, rel, log), "\n") {
		s.Report.Warn(line)
	}
}

// uncheckedReplica returns a web replica if the deployment is the app's first and had only a TCP check, and otherwise nil.
// A Compose service is left out, because it may need services that start after it.
func uncheckedReplica(st *cluster.State, app *cluster.App, id cluster.DeploymentID) (*cluster.Release, *cluster.Allocation) {
	x, err := st.Deployment(id)
	if err != nil || x.From != 0 || app.Service != nil || app.Child != nil {
		return nil, nil
	}
	rel, err := st.Release(x.App, x.Release)
	if err != nil || rel.Declaration != nil {
		return nil, nil
	}
	if web := rel.Processes[cluster.ProcessWeb]; web.Check.Kind != cluster.CheckTCP || web.Protocol != cluster.ProtocolHTTP1 {
		return nil, nil
	}
	for a := range st.ReplicasOf(x.App) {
		if a.Release == x.Release && a.Type == cluster.ProcessWeb && a.Desired == cluster.DesiredRun {
			return rel, a
		}
	}
	return nil, nil
}

// requestRoot sends GET / to a replica through its agent, so that DNS, certificates and traffic rules do not matter. It
// returns io.ErrUnexpectedEOF if the connection ends without a response.
func requestRoot(ctx context.Context, node mesh.NodeCalls, to mesh.ConnectRequest, appURL string) (status int, err error) {
	u, err := url.Parse(appURL)
	if err != nil {
		return 0, err
	}
	var call sync.WaitGroup
	defer call.Wait()
	ctx, cancel := context.WithTimeout(ctx, firstRequestTime)
	defer cancel()
	response, out := io.Pipe()
	defer response.Close()
	t := &requestTerminal{OutputTerminal: control.OutputTerminal{Out: out}, request: fmt.Appendf(nil,
		"GET / HTTP/1.1\r\nHost: %s\r\nUser-Agent: paas-first-request\r\nAccept: */*\r\nX-Forwarded-Proto: %s\r\nConnection: close\r\n\r\n",
		u.Host, u.Scheme)}
	call.Go(func() {
		_, _ = node.Connect(ctx, to, t) // the reader sees a failure as a missing response
		_ = out.CloseWithError(ctx.Err())
	})
	for r := bufio.NewReader(io.LimitReader(response, maxResponseBytes)); ; {
		res, err := http.ReadResponse(r, nil)
		if err != nil {
			return 0, err
		}
		if res.StatusCode >= http.StatusOK {
			// Servers log an error if a client leaves in the middle of a body, but a stream must not delay the push.
			limit := time.AfterFunc(logDelay, cancel)
			_, _ = io.Copy(io.Discard, res.Body)
			limit.Stop()
			return res.StatusCode, nil
		}
	}
}

// requestTerminal sends a request and no EOF, because servers such as Node's drop the request of a half-closed connection.
type requestTerminal struct {
	control.OutputTerminal
	request []byte
	sent    atomic.Bool
}

func (t *requestTerminal) Recv(ctx context.Context) (mesh.Frame, error) {
	if !t.sent.Swap(true) {
		return mesh.Frame{Kind: mesh.FrameStdin, Data: t.request}, nil
	}
	<-ctx.Done()
	return mesh.Frame{}, io.EOF
}

// awaitCrash reports whether a replica's agent soon reports another exit.
func (d *Deployer) awaitCrash(ctx context.Context, before *cluster.Allocation) bool {
	ctx, cancel := context.WithTimeout(ctx, firstRequestTime)
	defer cancel()
	return d.Until(ctx, func(st *cluster.State) (bool, error) {
		for a := range st.ReplicasOf(before.App) {
			if a.ID == before.ID {
				return a.Observed.Restarts > before.Observed.Restarts, nil
			}
		}
		return false, nil
	}) == nil
}

// recentLog returns as many of a replica's last lines as its agent sends in time.
func recentLog(ctx context.Context, node mesh.NodeCalls, a *cluster.Allocation) (log []string) {
	ctx, cancel := context.WithTimeout(ctx, firstRequestTime)
	defer cancel()
	if wait.Sleep(ctx, logDelay) == nil {
		_ = node.Logs(ctx, mesh.LogsRequest{App: a.App, Allocations: []cluster.AllocationID{a.ID}}, func(l mesh.LogLine) error {
			log = append(log, l.Text)
			return nil
		})
	}
	return log
}
