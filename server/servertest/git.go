package servertest

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/server/control"
	"paas/store/command"
)

// Clone is a git work tree that pushes to a host with the real git.
type Clone struct {
	Host   *Host
	Dir    string
	Remote string
	Env    []string
}

// NewClone creates an empty Git repository that pushes to an app with the admin's token.
func NewClone(h *Host, app cluster.AppName) *Clone {
	h.T.Helper()
	dir := h.T.TempDir()
	ca := filepath.Join(dir, "ca.pem")
	fixture.WriteFile(h.T, ca, h.Server.CAPEM())
	c := &Clone{Host: h, Dir: filepath.Join(dir, "tree"), Remote: "https://paas:" + h.Token + "@" + h.Server.Addr().String() + "/git/" + string(app) + ".git",
		Env: []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "GIT_CONFIG_NOSYSTEM=1", "GIT_SSL_CAINFO=" + ca, "GIT_TERMINAL_PROMPT=0",
			"GIT_SSL_CAPATH=" + h.T.TempDir(), // or each request parses the system's CAs
			// Maintenance is another process for each commit, and it may outlive the test.
			"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=maintenance.auto", "GIT_CONFIG_VALUE_0=false", "GIT_TEMPLATE_DIR=",
			"GIT_AUTHOR_NAME=T", "GIT_AUTHOR_EMAIL=t@example.com", "GIT_COMMITTER_NAME=T", "GIT_COMMITTER_EMAIL=t@example.com"}}
	if err := os.Mkdir(c.Dir, 0o700); err != nil {
		h.T.Fatal(err)
	}
	c.Must("init", "-q", "-b", "main")
	c.Must("remote", "add", "paas", c.Remote)
	return c
}

// NewHostAndClone starts a server with the app blog, and returns an empty repository that pushes to it.
func NewHostAndClone(t *testing.T) (*Host, *Clone) {
	t.Helper()
	h := NewHost(t)
	h.CreateApp("blog")
	return h, NewClone(h, "blog")
}

// UseSSH adds a new key for a user, and points the remote at a repository on the clone's host, which must listen for SSH.
// It returns a command line of ssh that logs in there.
func (c *Clone) UseSSH(user *api.Client, repository string) []string {
	h := c.Host
	h.T.Helper()
	key := filepath.Join(h.T.TempDir(), "key")
	if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key).CombinedOutput(); err != nil {
		fixture.Missing(h.T, "ssh-keygen is needed: %v %s", err, out)
	}
	public, err := os.ReadFile(key + ".pub")
	h.Must(err)
	h.Must(ErrorOf(user.AddSSHKey(h.T.Context(), api.AddSSHKey{PublicKey: string(public), Name: "laptop"})))
	access, err := user.SSHAccess(h.T.Context())
	h.Must(err)
	fixture.WriteFile(h.T, key+".hosts", "* "+access.HostKey+"\n")
	ssh := []string{"ssh", "-F", "/dev/null", "-o", "BatchMode=yes", "-o", "IdentitiesOnly=yes", "-i", key,
		"-o", "UserKnownHostsFile=" + key + ".hosts"}
	c.Env = append(c.Env, "GIT_SSH_COMMAND="+strings.Join(ssh, " "))
	at := slices.IndexFunc(access.Servers, func(s api.SSHServer) bool { return s.Name == h.Name })
	if at < 0 {
		h.T.Fatalf("%s is not among the servers with SSH: %+v", h.Name, access.Servers)
	}
	server := "ssh://git@" + access.Servers[at].Address
	c.Must("remote", "set-url", "paas", server+"/git/"+repository+".git")
	return append(ssh, server)
}

// Command prepares a git command that writes both of its streams to out.
func (c *Clone) Command(ctx context.Context, out *fixture.Log, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = c.Dir, c.Env, out, out
	return cmd
}

// Git runs git, and returns its combined output.
func (c *Clone) Git(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(c.Host.T.Context(), LongEnough)
	defer cancel()
	out := &fixture.Log{}
	err := c.Command(ctx, out, args...).Run()
	return out.String(), err
}

// Must is Git that fails the test on an error.
func (c *Clone) Must(args ...string) string {
	c.Host.T.Helper()
	out, err := c.Git(args...)
	if err != nil {
		c.Host.T.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return out
}

// Commit writes and commits files, and returns the commit's hash.
func (c *Clone) Commit(files map[string]string) string {
	c.Host.T.Helper()
	for name, text := range files {
		fixture.WriteFile(c.Host.T, filepath.Join(c.Dir, name), text)
	}
	c.Must("add", "-A")
	c.Must("commit", "-q", "--allow-empty", "-m", "change")
	return strings.TrimSpace(c.Must("rev-parse", "HEAD"))
}

// Refs is what the server has.
func (c *Clone) Refs() string {
	c.Host.T.Helper()
	return c.Must("ls-remote", "paas")
}

// onDisk is the record of a repository on a host's disk.
func (h *Host) onDisk(app cluster.AppName) map[string]string {
	h.T.Helper()
	g := h.Server.Components().Git
	if _, err := os.Stat(g.Repositories().Path(cluster.AppKey(app))); err != nil {
		return nil
	}
	refs, err := g.Repositories().Refs(h.T.Context(), g.Repositories().Path(cluster.AppKey(app)))
	if err != nil {
		return nil // it is being made
	}
	return refs
}

// AwaitCopies waits until all hosts that run have branch at hash, whole.
func (g Group) AwaitCopies(app cluster.AppName, ref, hash string) {
	g[0].T.Helper()
	g.Await("all servers have "+ref, func() bool {
		for _, h := range g {
			if h.Stop != nil && h.onDisk(app)[ref] != hash {
				return false
			}
		}
		return true
	})
	for _, h := range g {
		if h.Stop == nil {
			continue
		}
		git := h.Server.Components().Git
		dir := git.Repositories().Path(cluster.AppKey(app))
		if _, err := git.Repositories().Output(h.T.Context(), dir, nil, "fsck", "--full", "--strict", "--connectivity-only"); err != nil {
			h.T.Errorf("%s: %v", h.Name, err)
		}
	}
}

// Retarget makes a clone push to another host.
func (c *Clone) Retarget(h *Host, app cluster.AppName) *Clone {
	c.Host.T.Helper()
	c.Must("remote", "set-url", "paas", NewClone(h, app).Remote)
	c.Host = h
	return c
}

// AddBranch gives an app a new branch with a Procfile, as a push does. h must be the leader.
//
// A real push can hang a bubble: fake time stands still while git waits for its hook, and the hook waits for the
// followers, which learn of the newest Raft commit only when a timer fires.
func (h *Host) AddBranch(name cluster.AppName, branch string) error {
	ctx := h.T.Context()
	app, err := h.Server.Store.State().App(name)
	if err != nil {
		return err
	}
	commit, err := h.storeCommit(ctx, app)
	if err != nil {
		return err
	}
	moves := []cluster.RefMove{{Name: "refs/heads/" + branch, New: commit}}
	if _, err := h.Server.Store.Propose(ctx, command.MoveRefs{By: control.Platform(), App: name, Born: app.CreatedAt, Moves: moves}); err != nil {
		return err
	}
	return h.Server.Components().Git.Sync(ctx, name)
}

// storeCommit writes a commit with a Procfile to an app's repository, and returns its hash. It moves no ref.
func (h *Host) storeCommit(ctx context.Context, app *cluster.App) (string, error) {
	repos := h.Server.Components().Git.Repositories()
	repo, err := repos.Open(ctx, app)
	if err != nil {
		return "", err
	}
	hash, err := repos.Output(ctx, repo, []string{
		"commit refs/heads/unused", "mark :1", "committer a <a@example.com> 1 +0000", "data 1", "x",
		"M 644 inline Procfile", "data 8", "web: ok", "",
		"get-mark :1",
		"reset refs/heads/unused",
	}, "fast-import", "--quiet")
	return strings.TrimSpace(hash), err
}

// describeCommit returns what git describe prints for the repository in dir, or its error message.
func describeCommit(ctx context.Context, dir string) string {
	out, _ := exec.CommandContext(ctx, "git", "--git-dir", filepath.Join(dir, ".git"), "describe", "--tags").CombinedOutput()
	return string(out)
}
