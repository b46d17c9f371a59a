package api_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	. "paas/api"
	"paas/api/apitest"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/internal/testutil/memnet"
)

// patient takes longer than a request's body may.
type patient struct{ ReleaseService }

func (patient) Rollback(ctx context.Context, _ cluster.AppName, _ Rollback) (*DeployResult, error) {
	select {
	case <-time.After(time.Minute): // fake time
		return &DeployResult{}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// dialHTTP1 returns a connection to a server in a bubble that takes every token for an admin's.
func dialHTTP1(t *testing.T, services Services) net.Conn {
	h, _, err := NewHandler(HandlerConfig{Services: services, Authenticate: func(context.Context, string) (rest.Actor, error) {
		return rest.Actor{Name: "root", Scope: cluster.ScopeAdmin}, nil
	}, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	client, conn := net.Pipe()
	l := mesh.NewHandover(&net.TCPAddr{})
	go l.Give(conn)
	srv := &http.Server{Handler: h}
	go srv.Serve(l)
	t.Cleanup(func() {
		_ = client.Close()
		_ = srv.Close()
		memnet.AwaitLingeringClose()
	})
	return client
}

// TestLongWorkIsNotCutOverHTTP1: what a change waits for may take longer than its body.
func TestLongWorkIsNotCutOverHTTP1(t *testing.T) {
	services := apitest.Services(&fake{})
	services.Releases = patient{services.Releases}
	synctest.Test(t, func(t *testing.T) {
		client := dialHTTP1(t, services)
		answers := bufio.NewReader(client)
		for _, body := range []string{"{}", `{"to":1}`} {
			if _, err := fmt.Fprintf(client, "POST /v1/apps/blog/rollback HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer x\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", len(body), body); err != nil {
				t.Fatal(err)
			}
			res, err := http.ReadResponse(answers, nil)
			if err != nil {
				t.Fatal(err)
			}
			if body, err := io.ReadAll(res.Body); err != nil || res.StatusCode != http.StatusOK {
				t.Errorf("%d %s, %v", res.StatusCode, body, err)
			}
		}
	})
}

// sourceReader reads all sources of an apply.
type sourceReader struct{}

func (sourceReader) ApplyProject(_ context.Context, _ Project, sources Uploads, _ func(Progress)) (*DeployResult, error) {
	for source, err := range sources {
		if err == nil {
			_, err = io.Copy(io.Discard, source.Content)
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func TestAPausedUploadGetsHeartbeatsOverHTTP1(t *testing.T) {
	services := apitest.Services(&fake{deploy: func(_ context.Context, in DeploySource, _ func(Progress)) (*DeployResult, error) {
		_, err := io.Copy(io.Discard, in.Archive)
		return nil, err
	}})
	services.ProjectTasks = sourceReader{}
	for _, tt := range []struct{ path, mediaType, beforePause string }{
		{"/v1/apps/blog/deploys", "application/gzip", "x"},
		{"/v1/projects/apply", "multipart/form-data; boundary=b",
			"--b\r\nContent-Disposition: form-data; name=project\r\n\r\n{}\r\n" +
				"--b\r\nContent-Disposition: form-data; name=source; filename=web\r\n\r\nx"},
	} {
		synctest.Test(t, func(t *testing.T) {
			client := dialHTTP1(t, services)
			if _, err := fmt.Fprintf(client, "POST %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer x\r\nContent-Type: %s\r\n"+
				"Transfer-Encoding: chunked\r\nExpect: 100-continue\r\n\r\n%x\r\n%s\r\n",
				tt.path, tt.mediaType, len(tt.beforePause), tt.beforePause); err != nil {
				t.Fatal(err)
			}
			responses := bufio.NewReader(client)
			if res, err := http.ReadResponse(responses, nil); err != nil || res.StatusCode != http.StatusContinue {
				t.Fatalf("%s: the first response is %+v, %v", tt.path, res, err)
			}
			res, err := http.ReadResponse(responses, nil)
			if err != nil {
				t.Fatal(err)
			}
			if line, err := bufio.NewReader(res.Body).ReadString('\n'); line != "\n" {
				t.Errorf("%s: got %q, %v; want a heartbeat", tt.path, line, err)
			}
		})
	}
}

// A stranger who trickles a body, or reads no answer, is gone in time.
func TestSlowStrangersAreCut(t *testing.T) {
	s := newServer(t)
	const head = "%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 100000\r\n\r\n"
	for name, tt := range map[string]struct{ start, want string }{
		"no token":       {"POST /v1/apps", " 401 "},
		"wrong token":    {"POST /v1/apps HTTP/1.1\r\nAuthorization: Bearer guess\r\nX-Rest:", " 401 "},
		"foreign origin": {"POST /v1/apps HTTP/1.1\r\nOrigin: https://evil.example.com\r\nX-Rest:", " 403 "},
		"open route":     {"GET /healthz", " 200 "},
	} {
		synctest.Test(t, func(t *testing.T) {
			client, conn := net.Pipe()
			l := mesh.NewHandover(&net.TCPAddr{})
			go l.Give(conn)
			srv := &http.Server{Handler: s.Config.Handler, IdleTimeout: time.Minute}
			go srv.Serve(l)
			began := time.Now()
			_ = client.SetReadDeadline(began.Add(time.Hour))
			hungUp := make(chan struct{})
			go func() {
				defer close(hungUp)
				for _, err := fmt.Fprintf(client, head, tt.start); err == nil; _, err = client.Write([]byte("x")) {
					time.Sleep(time.Second) // fake time
				}
			}()
			answer, _ := io.ReadAll(client)
			if took := time.Since(began); took > 30*time.Second || !strings.Contains(string(answer), tt.want) {
				t.Errorf("%s: ended after %v with %.80q", name, took, answer)
			}
			_ = client.Close()
			<-hungUp
			_ = l.Close()
			_ = srv.Close()
		})
	}
}
