package gitea

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"paas/internal/testutil/await"
	"paas/internal/testutil/heldport"
)

const (
	password = "password-of-the-test"
	// nobody runs Gitea in a test as root, which Gitea refuses.
	nobody = 65534
)

const settings = `RUN_MODE = prod
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = %[2]s
ROOT_URL = http://127.0.0.1:%[2]s/
OFFLINE_MODE = true
LFS_START_SERVER = true
START_SSH_SERVER = true
BUILTIN_SSH_SERVER_USER = git
SSH_DOMAIN = 127.0.0.1
SSH_LISTEN_HOST = 127.0.0.1
SSH_PORT = %[3]s
[database]
DB_TYPE = sqlite3
PATH = %[1]s/gitea.db
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 20000
[security]
INSTALL_LOCK = true
PASSWORD_HASH_ALGO = pbkdf2_v1
[webhook]
ALLOWED_HOST_LIST = loopback
SKIP_TLS_VERIFY = true
[oauth2]
JWT_SIGNING_ALGORITHM = HS256
[indexer]
ISSUE_INDEXER_TYPE = db
[actions]
ENABLED = false
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
`

// Server is a running Gitea.
type Server struct {
	// URL has no trailing slash. SSH is the host:port of the SSH server.
	URL, SSH string

	t   testing.TB
	dir string
	web *exec.Cmd
}

// Start starts Gitea, and stops it when the test ends.
func Start(t testing.TB) *Server {
	t.Helper()
	program := os.Getenv("PAAS_GITEA")
	if program == "" {
		t.Fatal("PAAS_GITEA is not set; run: export PAAS_GITEA=$(scripts/host gitea)")
	}
	dir, err := os.MkdirTemp("", "gitea-") // another user cannot enter t.TempDir
	check(t, err)
	t.Cleanup(func() { check(t, os.RemoveAll(dir)) })
	address := heldport.Address(t)
	s := &Server{URL: "http://" + address, SSH: heldport.Address(t), t: t, dir: dir}
	_, port, _ := net.SplitHostPort(address)
	_, sshPort, _ := net.SplitHostPort(s.SSH)
	config := filepath.Join(dir, "app.ini")
	check(t, os.WriteFile(config, fmt.Appendf(nil, settings, dir, port, sshPort), 0o600))
	if os.Link(program, filepath.Join(dir, "gitea")) != nil { // that user may not reach the program either
		data, err := os.ReadFile(program)
		check(t, err)
		check(t, os.WriteFile(filepath.Join(dir, "gitea"), data, 0o755))
	}
	if os.Getuid() == 0 {
		check(t, os.Chown(dir, nobody, nobody))
		check(t, os.Chown(config, nobody, nobody))
	}
	s.run("migrate")
	t.Cleanup(func() {
		s.Stop()
		if t.Failed() {
			log, _ := os.ReadFile(filepath.Join(dir, "output"))
			t.Logf("gitea wrote:\n%s", log[max(0, len(log)-4000):])
		}
	})
	s.Resume()
	return s
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s *Server) command(args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(s.dir, "gitea"), append([]string{"--config", filepath.Join(s.dir, "app.ini")}, args...)...)
	cmd.Dir, cmd.Env = s.dir, []string{"HOME=" + s.dir, "GITEA_WORK_DIR=" + s.dir, "USER=gitea", "PATH=/usr/local/bin:/usr/bin:/bin"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if os.Getuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return cmd
}

func (s *Server) run(args ...string) {
	s.t.Helper()
	if out, err := s.command(args...).CombinedOutput(); err != nil {
		s.t.Fatalf("gitea %s: %v\n%s", args[0], err, out)
	}
}

// Stop kills Gitea. Its ports refuse connections until Resume.
func (s *Server) Stop() {
	if s.web != nil {
		_ = syscall.Kill(-s.web.Process.Pid, syscall.SIGKILL)
		_ = s.web.Wait() // it reports the signal
		s.web = nil
	}
}

// Resume starts Gitea after Stop, and waits until it responds.
func (s *Server) Resume() {
	s.t.Helper()
	log, err := os.OpenFile(filepath.Join(s.dir, "output"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	check(s.t, err)
	defer log.Close()
	web := s.command("web")
	web.Stdout, web.Stderr = log, log
	check(s.t, web.Start())
	s.web = web
	await.Within(s.t, "Gitea responds", 3*time.Minute, func() string {
		resp, err := http.Get(s.URL + "/api/v1/version")
		if err != nil {
			return err.Error()
		}
		_ = resp.Body.Close()
		return ""
	})
}

// User is an account without administrator rights.
type User struct {
	Name string
	// Token has the scope write:repository, like the token of a source.
	Token  string
	server *Server
}

// User creates an account.
func (s *Server) User(name string) *User {
	s.t.Helper()
	s.run("admin", "user", "create", "--username", name, "--password", password, "--email", name+"@example.com",
		"--admin=false", "--must-change-password=false")
	u := &User{Name: name, server: s}
	u.Token = u.NewToken("write:repository")
	return u
}

// NewToken creates an access token with scopes.
func (u *User) NewToken(scopes ...string) string {
	u.server.t.Helper()
	var token struct{ SHA1 string }
	u.Call(http.MethodPost, "/users/"+u.Name+"/tokens", object{"name": fmt.Sprint(time.Now().UnixNano()), "scopes": scopes}, &token)
	return token.SHA1
}

type object = map[string]any

// Call sends a request that must succeed to a path below /api/v1. in and out may be nil.
func (u *User) Call(method, path string, in, out any) {
	u.server.t.Helper()
	check(u.server.t, u.try(method, path, in, out))
}

func (u *User) try(method, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	req, err := http.NewRequest(method, u.server.URL+"/api/v1"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	req.SetBasicAuth(u.Name, password)
	resp, err := (&http.Client{Timeout: time.Minute}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if body, err = io.ReadAll(resp.Body); err != nil || resp.StatusCode/100 != 2 {
		return fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, body)
	}
	if out == nil {
		return nil
	}
	return json.Unmarshal(body, out)
}
