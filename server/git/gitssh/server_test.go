package gitssh

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"paas/cluster"
	"paas/internal/testutil/memnet"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

// The tests with git and OpenSSH are in test/e2e.

const address = "127.0.0.1:2222"

// fixture is a server in a bubble, with one key that expires after 1 hour.
type fixture struct {
	*Server
	t       *testing.T
	network memnet.Network
	key     ssh.Signer
	banner  string
}

func newFixture(t *testing.T, api http.HandlerFunc) *fixture {
	f := &fixture{t: t}
	listener, err := f.network.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	f.Server = New(controltest.New(t), Config{Listener: listener, API: api,
		Ticket: func(cluster.TokenID, time.Duration) (cluster.Redacted, error) { return "ticket", nil }})
	if f.key, err = ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))); err != nil {
		t.Fatal(err)
	}
	controltest.Propose(t, f.Plane, command.CreateToken{By: control.Platform(), Token: cluster.Token{ID: "000000000001",
		Name: "laptop", Hash: make([]byte, 32), Scope: cluster.ScopeDeploy, ExpiresAt: time.Now().Add(time.Hour),
		SSHKey: &cluster.SSHKey{PublicKey: formatKey(f.key.PublicKey()), Fingerprint: "SHA256:laptop"}}})
	controltest.Run(t, append(f.Part().Always, f.Part().Leading...)...)
	synctest.Wait()
	return f
}

func (f *fixture) dial() net.Conn {
	conn, err := f.network.Dial(f.t.Context(), "tcp", address)
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (f *fixture) connect() (*ssh.Client, error) {
	host, _, _, _, err := ssh.ParseAuthorizedKey([]byte(f.Store.State().HostKey().PublicKey))
	if err != nil {
		f.t.Fatal(err)
	}
	c, channels, requests, err := ssh.NewClientConn(f.dial(), address, &ssh.ClientConfig{User: "git",
		Auth: []ssh.AuthMethod{ssh.PublicKeys(f.key)}, HostKeyCallback: ssh.FixedHostKey(host),
		BannerCallback: func(text string) error { f.banner = text; return nil }})
	if err != nil {
		return nil, err
	}
	return ssh.NewClient(c, channels, requests), nil
}

// push starts a push whose client never ends its input.
func (f *fixture) push() (_ *ssh.Session, stdout, stderr *bytes.Buffer) {
	client, err := f.connect()
	if err != nil {
		f.t.Fatal(err)
	}
	s, err := client.NewSession()
	if err != nil {
		f.t.Fatal(err)
	}
	stdout, stderr = &bytes.Buffer{}, &bytes.Buffer{}
	s.Stdout, s.Stderr = stdout, stderr
	stdin, _ := s.StdinPipe()
	if err := s.Start("git-receive-pack '/git/blog.git'"); err != nil {
		f.t.Fatal(err)
	}
	_, _ = io.WriteString(stdin, packet("old new refs/heads/main")+flush)
	return s, stdout, stderr
}

// receiving advertises no refs, and serves a push with receive.
func receiving(receive http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			receive(w, r)
			return
		}
		_, _ = io.WriteString(w, packet("# service=git-receive-pack\n")+flush+flush)
	}
}

func TestHandshakesAreLimitedInNumberAndTime(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t, nil)
		for range f.handshakes.maxEach {
			f.dial()
		}
		synctest.Wait()
		if _, err := f.connect(); err == nil {
			t.Error("a handshake beyond the limit succeeded")
		}
		time.Sleep(handshakeTimeout + time.Second)
		client, err := f.connect()
		if err != nil {
			t.Fatalf("silent connections still block: %v", err)
		}
		began := time.Now()
		_ = client.Wait()
		if time.Since(began) != idleTimeout {
			t.Errorf("an idle connection was closed after %s", time.Since(began))
		}
	})
}

func TestExpiredKeyIsExplained(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t, nil)
		time.Sleep(time.Hour)
		if _, err := f.connect(); err == nil || !strings.Contains(f.banner, "SHA256:laptop has expired") {
			t.Errorf("got %v with the banner %q", err, f.banner)
		}
	})
}

func TestPushResults(t *testing.T) {
	for name, c := range map[string]struct {
		receive        http.HandlerFunc
		stdout, stderr string
	}{
		"a build outlasts the idle timeout": {func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(10 * idleTimeout)
			_, _ = io.WriteString(w, packet(r.Header.Get("Authorization")+" "+r.URL.Path)+flush)
		}, flush + packet("Bearer ticket /git/blog.git/git-receive-pack") + flush, ""},
		"a client asks for no report": {func(http.ResponseWriter, *http.Request) {}, flush, ""},
		"an error packet arrives before the request ends": {func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.WriteString(w, packet("ERR the pack is damaged"))
			_, _ = io.Copy(io.Discard, r.Body)
		}, flush, "the pack is damaged"},
		"a refusal arrives before the request ends": {func(w http.ResponseWriter, r *http.Request) {
			http.Error(w, "the disk is full", http.StatusConflict)
			_, _ = io.Copy(io.Discard, r.Body)
		}, "0000", "the disk is full"},
		"an aborted response fails": {func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, packet("half"))
			panic(http.ErrAbortHandler)
		}, flush + packet("half"), "interrupted"},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s, stdout, stderr := newFixture(t, receiving(c.receive)).push()
				_, failed := errors.AsType[*ssh.ExitError](s.Wait())
				if failed != (c.stderr != "") || stdout.String() != c.stdout || !strings.Contains(stderr.String(), c.stderr) {
					t.Errorf("failed: %t, stdout %q, stderr %q", failed, stdout, stderr)
				}
			})
		})
	}
}

func TestHangingUpCancelsThePush(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		canceled := false
		s, _, _ := newFixture(t, receiving(func(_ http.ResponseWriter, r *http.Request) {
			<-r.Context().Done()
			canceled = true
		})).push()
		synctest.Wait()
		_ = s.Close()
		synctest.Wait()
		if !canceled {
			t.Error("the request is still running")
		}
	})
}

func TestParseCommand(t *testing.T) {
	for line, want := range map[string]gitCommand{
		"git-receive-pack '/git/blog.git'":          {service: receivePack, app: "blog"},
		"git-upload-pack '/git/projects/shop.git'":  {service: uploadPack, app: "projects/shop"},
		"git-upload-pack 'projects/../blog'":        {},
		"git upload-pack 'blog'":                    {service: uploadPack, app: "blog"},
		"git-upload-pack '/blog.git/'":              {service: uploadPack, app: "blog"},
		"git-lfs-authenticate /git/blog.git upload": {service: lfsAuthenticate, app: "blog", upload: true},
		"git-lfs-authenticate blog.git download":    {service: lfsAuthenticate, app: "blog"},
		"git-lfs-transfer /git/blog.git upload":     {},
		"git-upload-archive 'blog'":                 {},
		"git-upload-pack '../v1/export'":            {},
		"git-upload-pack 'blog'; id":                {},
		"git-upload-pack 'blog' upload":             {},
		"":                                          {},
	} {
		if got, err := parseCommand(line); got != want || (err != nil) != (want == gitCommand{}) {
			t.Errorf("%q: got %+v, %v", line, got, err)
		}
	}
}

func FuzzParseCommand(f *testing.F) {
	f.Add("git-receive-pack '/git/blog.git'")
	f.Fuzz(func(t *testing.T, line string) {
		if c, err := parseCommand(line); err == nil && cluster.ValidateRepositoryName(c.app) != nil {
			t.Errorf("%q names the app %q", line, c.app)
		}
	})
}

func FuzzReadRequest(f *testing.F) {
	for _, text := range []string{packet("want a\n") + packet("deepen 1") + "0001" + flush, flush, "0003", "ffffx", "-001"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		request, _ := readRequest(strings.NewReader(text))
		if request != nil && (!strings.HasPrefix(text, string(request)) || !bytes.HasSuffix(request, []byte(flush))) {
			t.Errorf("%q is read as %q", text, request)
		}
		deepens([]byte(text))
	})
}
