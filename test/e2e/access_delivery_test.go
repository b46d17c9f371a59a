//go:build e2e && delivery

package e2e

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/internal/testutil/heldport"
	"paas/server/auth/idtoken/idtokentest"
	"paas/server/git/githubapp/githubtest"
)

// stranger returns h for a machine without a login, whose commands have more environment variables.
func (h *host) stranger(env ...string) *host {
	other := *h
	other.home, other.on = h.t.TempDir(), slices.Concat(h.on, []string{"env"}, env)
	return &other
}

// refusedWith runs a program, and demands that it fails with a text.
func (h *host) refusedWith(want, dir, name string, args ...string) {
	h.t.Helper()
	if out, errs, code := h.run(dir, "", name, args...); code == 0 || !strings.Contains(out+errs, want) {
		h.t.Errorf("%s %v: exit %d, want a failure with %q\n%s%s", name, args, code, want, out, errs)
	}
}

// TestCIJobsDeployWithoutAStoredSecret runs the steps of the workflows in docs/automate/ci.md against fake issuers.
func TestCIJobsDeployWithoutAStoredSecret(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.must(h.home, "apps", "create", "shop", "--no-remote")
	h.must(h.home, "apps", "create", "blog", "--no-remote")
	hub, lab := idtokentest.Start(t, ""), idtokentest.Start(t, "")
	out, errs, _ := h.paas(h.home, "token", "allow", "hub", "-a", "shop", "--issuer", hub.URL,
		"--claim", "repository_id=456789", "--claim", "ref=refs/heads/main")
	login := strings.Fields(regexp.MustCompile(`login --ci .*`).FindString(out + errs))
	if len(login) == 0 {
		t.Fatalf("token allow printed no login command:\n%s%s", out, errs)
	}
	var rule struct{ ID, Audience string }
	h.into(&rule, h.home, "token", "allow", "lab", "-a", "shop", "--issuer", lab.URL,
		"--claim", "project_id=20", "--claim", "ref=main", "--claim", "ref_type=branch")

	dir := h.repo("static")
	h.stranger("GITHUB_ACTIONS=true").refusedWith("id-token: write", dir, h.bin, login...)
	job := h.stranger("ACTIONS_ID_TOKEN_REQUEST_URL="+hub.RunnerURL(), "ACTIONS_ID_TOKEN_REQUEST_TOKEN="+idtokentest.RunnerToken)
	job.must(dir, login...)
	contains(t, "push", job.mustGit(dir, "push", "paas", "HEAD:refs/heads/main"), "v1 is live")
	contains(t, "events", h.must(h.home, "events", "-a", "shop"), "hub (commit 4f2c9e1, run 9001)")
	job.refusedWith("limited to other apps", dir, h.bin, "config", "-a", "blog")

	// GitLab's job uses the cluster's domain, which the router serves.
	var status struct {
		EdgeCA string `json:"edge_ca"`
	}
	h.into(&status, h.home, "status")
	h.write(h.home, "edge.pem", status.EdgeCA)
	public := []string{"login", "--ci", "https://localhost" + h.httpsAddr[strings.LastIndex(h.httpsAddr, ":"):]}
	gitLabJob := func(c idtokentest.Claims) *host {
		edge := filepath.Join(h.home, "edge.pem")
		return h.stranger("PAAS_ID_TOKEN="+lab.Sign(rule.Audience, c), "SSL_CERT_FILE="+edge, "GIT_SSL_CAINFO="+edge)
	}
	checkout := t.TempDir()
	h.mustGit(checkout, "clone", "-q", dir, ".")
	h.write(checkout, "index.html", "Deployed by GitLab.")
	h.commit(checkout, "Second")
	gitLabJob(idtokentest.GitLab().With("ref", "topic")).refusedWith("does not allow ref=topic", checkout, h.bin, public...)
	job = gitLabJob(idtokentest.GitLab())
	var who struct{ Name string }
	job.into(&who, checkout, public...)
	contains(t, "login", who.Name, "lab (commit 4f2c9e1, pipeline 574)")
	job.mustGit(checkout, "push", "paas", "HEAD:refs/heads/main")
	h.serves("https://shop.localhost/", "Deployed by GitLab.")

	contains(t, "token list", h.must(h.home, "token", "list"), "deploy (CI rule)", "deploy (CI job)")
	h.must(h.home, "token", "revoke", rule.ID)
	job.refusedWith("revoked", checkout, h.bin, "ps")
}

// sshUser is a machine with a key and without a login. It trusts only the host key that "paas keys host" prints.
type sshUser struct {
	*host
	publicKey string   // file
	options   []string // of ssh
}

func newSSHUser(h *host, keyType string) *sshUser {
	h.t.Helper()
	dir := h.t.TempDir()
	key := filepath.Join(dir, "id")
	if _, errs, code := h.run(dir, "", "ssh-keygen", "-q", "-t", keyType, "-N", "", "-C", keyType, "-f", key); code != 0 {
		h.t.Fatal(errs)
	}
	options := []string{"-F", "/dev/null", "-i", key, "-o", "IdentitiesOnly=yes", "-o", "IdentityAgent=none", "-o", "BatchMode=yes",
		"-o", "UserKnownHostsFile=" + filepath.Join(h.home, "known_hosts")}
	return &sshUser{h.stranger("GIT_SSH_COMMAND=ssh " + strings.Join(options, " ")), key + ".pub", options}
}

// trustHostKey writes the known_hosts of h's SSH users, and returns the remote URL of app.
func (h *host) trustHostKey(app string) string {
	h.t.Helper()
	fields := map[string]string{}
	for line := range strings.Lines(h.must(h.home, "keys", "host")) {
		name, value, _ := strings.Cut(line, "\t")
		fields[name] = value
	}
	h.write(h.home, "known_hosts", fields["known_hosts"])
	return strings.Replace(strings.TrimSpace(fields["remote"]), "APP", app, 1)
}

func TestGitOverSSH(t *testing.T) {
	t.Parallel()
	h, address := placeHost(t), heldport.Address(t)
	h.flags = []string{"--build-network", "host", "--ssh", address}
	t.Cleanup(h.purge)
	h.start()
	dir := h.repo("static")
	h.must(dir, "apps", "create", "shop")
	h.must(h.home, "apps", "create", "blog", "--no-remote")
	user := newSSHUser(h, "ed25519")
	h.refusedWith("not an SSH public key", dir, h.bin, "keys", "add", strings.TrimSuffix(user.publicKey, ".pub"))
	h.must(dir, "keys", "add", user.publicKey)
	remote := h.trustHostKey("shop")
	h.must(dir, "git", "remote", "--ssh")
	contains(t, "remote", h.mustGit(dir, "remote", "get-url", "paas"), remote)
	contains(t, "push", user.push(dir), "remote: -----> v1 is live")
	contains(t, "releases of the remote's app", h.must(dir, "releases"), "v1")
	contains(t, "second push", user.push(dir), "up-to-date")
	user.mustGit(dir, "push", "paas", "main:topic")
	user.mustGit(dir, "push", "paas", ":topic")

	sshFetches(user, dir, remote)
	sshLargeFiles(h, user, dir, remote)
	sshRoles(h, dir, remote)
	sshRunsOnlyGit(user, address)

	h.signal(syscall.SIGTERM)
	h.start()
	user.mustGit(dir, "ls-remote", "paas") // with the same host key
	h.must(dir, "keys", "remove", "ed25519")
	user.refusedWith("Permission denied (publickey)", dir, "git", "ls-remote", "paas")
}

// sshFetches clones and fetches with both versions of the protocol, with enough local commits for several rounds of
// negotiation.
func sshFetches(user *sshUser, dir, remote string) {
	for _, version := range []string{"0", "2"} {
		git := func(dir string, args ...string) string {
			return user.mustGit(dir, append([]string{"-c", "protocol.version=" + version}, args...)...)
		}
		push := func() {
			user.commit(dir, "Protocol "+version)
			user.mustGit(dir, "push", "paas", "main:topic")
		}
		push()
		push()
		full, shallow := user.t.TempDir(), user.t.TempDir()
		git(full, "clone", "-b", "topic", remote, ".")
		git(shallow, "clone", "-b", "topic", "--depth", "1", remote, ".")
		contains(user.t, "shallow clone", git(shallow, "rev-list", "--count", "HEAD"), "1\n")
		for range 40 {
			user.commit(full, "Local")
		}
		push()
		git(full, "fetch")
		git(shallow, "fetch")
		git(shallow, "fetch", "--unshallow")
		for _, clone := range []string{full, shallow} {
			git(clone, "fsck")
			contains(user.t, "fetched history", git(clone, "rev-list", "origin/topic"), git(dir, "rev-list", "HEAD"))
		}
	}
}

// sshLargeFiles uses Git LFS with nothing but the key and the cluster's CA.
func sshLargeFiles(h *host, user *sshUser, dir, remote string) {
	ca := "http.sslCAInfo=" + filepath.Join(h.home, "ca", "dev.pem")
	first, second, photo := h.t.TempDir(), h.t.TempDir(), strings.Repeat("a large photo\n", 100_000)
	user.mustGit(first, "lfs", "install")
	user.mustGit(first, "clone", "-c", ca, "-o", "paas", "-b", "main", remote, ".")
	user.mustGit(first, "lfs", "track", "photo.html")
	h.write(first, "photo.html", photo)
	user.commit(first, "Photo")
	contains(h.t, "push", user.push(first), "v2 is live")
	h.serves("https://shop.localhost/photo.html", photo)
	user.mustGit(second, "clone", "-c", ca, "-b", "main", remote, ".")
	user.mustGit(dir, "pull", "--no-rebase", "--no-edit", "paas", "main") // with the settings of paas git remote --ssh
	for _, clone := range []string{second, dir} {
		if text, err := os.ReadFile(filepath.Join(clone, "photo.html")); err != nil || string(text) != photo {
			h.t.Errorf("a clone has %.60q, %v", text, err)
		}
	}
}

func sshRoles(h *host, dir, remote string) {
	reader, deployer := newSSHUser(h, "rsa"), newSSHUser(h, "ecdsa")
	h.must(dir, "keys", "add", reader.publicKey, "--read-only")
	h.must(dir, "keys", "add", deployer.publicKey, "--app", "blog")
	contains(h.t, "keys", h.must(dir, "keys"), "rsa\tSHA256:", "deploy\tblog")
	reader.mustGit(dir, "ls-remote", remote)
	reader.refusedWith("its scope is read", dir, "git", "push", remote, "main:other")
	reader.refusedWith("no app", dir, "git", "ls-remote", strings.Replace(remote, "shop", "missing", 1))
	deployer.mustGit(dir, "ls-remote", strings.Replace(remote, "shop", "blog", 1))
	deployer.refusedWith("limited to other apps", dir, "git", "ls-remote", remote)
}

func sshRunsOnlyGit(user *sshUser, address string) {
	ssh := func(want string, args ...string) {
		user.t.Helper()
		user.refusedWith(want, user.home, "ssh", slices.Concat(user.options, []string{"ssh://git@" + address}, args)...)
	}
	ssh("runs only git")
	ssh("runs only git", "id")
	ssh("PTY allocation request failed", "-tt")
	ssh("subsystem request failed", "-s", "sftp")
	ssh("administratively prohibited", "-W", address)
	ssh("remote port forwarding failed", "-N", "-o", "ExitOnForwardFailure=yes", "-R", "0:"+address)
}

// TestPushOverSSHThroughAFollower has a leader without SSH.
func TestPushOverSSHThroughAFollower(t *testing.T) {
	f := placeFleet(t, plan{servers: 2})
	leader, follower := f.members[0], f.members[1]
	leader.start()
	f.login()
	f.refusedWith("server accepts SSH", f.home, f.bin, "keys", "host")
	follower.flags = []string{"--ssh", ":2222"}
	follower.join()
	f.allUp(60 * time.Second)
	dir, user := f.repo("static"), newSSHUser(f.host, "ed25519")
	f.must(dir, "apps", "create", "shop")
	f.must(dir, "keys", "add", user.publicKey)
	remote := f.trustHostKey("shop")
	contains(t, "remote", remote, follower.addr+":2222")
	if f.leader() != leader {
		t.Fatal("the leader has changed")
	}
	f.must(dir, "git", "remote", "--ssh")
	user.mustGit(dir, "lfs", "install")
	user.mustGit(dir, "lfs", "track", "large.txt")
	f.write(dir, "large.txt", "in LFS")
	f.write(dir, "random.txt", randomText(3<<20))
	user.commit(dir, "Large")
	contains(t, "push", user.push(dir), "remote: -----> v1 is live")
	user.mustGit(dir, "push", "paas", "main:topic")
	user.mustGit(dir, "push", "paas", ":topic")
	contains(t, "fetch", user.mustGit(dir, "clone", "--bare", remote, t.TempDir()), "Cloning")
	contains(t, "events", f.must(dir, "events", "--json"), `"actor": "ed25519"`)
}

func randomText(n int) string {
	var b strings.Builder
	for b.Len() < n {
		b.WriteString(rand.Text())
	}
	return b.String()
}

func TestGitHubAppIsCreatedInABrowser(t *testing.T) {
	t.Parallel()
	h, fake, b := newHost(t), githubtest.Start(t), newTab(t)
	h.refusedWith("no GitHub App", h.home, h.bin, "source", "github")
	link := h.must(h.home, "source", "github", "create", "--url", fake.URL, "--organization", "acme", "--print")
	b.do(20*time.Second, chromedp.Navigate(strings.TrimSpace(link)))
	for _, step := range [][2]string{{"No GitHub App", "Next"}, {"the organization acme", "Continue to GitHub"},
		{"Create GitHub App", "Create GitHub App"}, {"GitHub App paas localhost", "Install on repositories"}} {
		b.shows(step[0], 10*time.Second)
		b.press(step[1])
	}
	b.shows("Select repositories", 10*time.Second)
	if manifest, _ := fake.Registration(); manifest.Hook.Active {
		t.Error("a private domain has an active webhook")
	}
	var app struct{ ID int }
	h.into(&app, h.home, "source", "github")
	if app.ID != githubtest.AppID {
		t.Errorf("the App has the ID %d", app.ID)
	}
	h.must(h.home, "source", "github", "remove", "--yes")
	h.refusedWith("no GitHub App", h.home, h.bin, "source", "github")
}
