package server

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

const shopRepository = "projects/shop"

// newProjectClone creates the project shop, and returns a work tree with one commit that is not pushed yet.
func newProjectClone(h *host, file string) *clone {
	h.must(errorOf(h.client.CreateProject(h.t.Context(), api.CreateProject{Name: "shop"})))
	c := newClone(h, shopRepository)
	for _, dir := range []string{"web", "worker"} {
		h.must(os.Mkdir(filepath.Join(c.dir, dir), 0o700))
	}
	c.commit(map[string]string{"compose.yaml": file, "web/Dockerfile": "FROM base", "web/Procfile": "web: ok",
		"worker/Dockerfile": "FROM base", "worker/Procfile": "web: ok"})
	return c
}

// refused runs git, demands a failure, and returns the output.
func (c *clone) refused(args ...string) string {
	c.h.t.Helper()
	out, err := c.git(args...)
	if err == nil {
		c.h.t.Fatalf("git %v succeeded:\n%s", args, out)
	}
	return out
}

// remoteOf returns the clone's URL with the token of a new user who has a role in one project.
func (c *clone) remoteOf(name cluster.UserName, project cluster.ProjectName, role cluster.Role) string {
	h, ctx := c.h, c.h.t.Context()
	h.must(errorOf(h.client.CreateUser(ctx, api.CreateUser{Name: name, Projects: map[cluster.ProjectName]cluster.Role{project: role}})))
	link, err := h.client.InviteUser(ctx, name)
	h.must(err)
	_, invitation, _ := strings.Cut(link.URL, "token=")
	made, err := h.as(invitation).Login(ctx, api.Login{Name: "laptop", Session: true})
	h.must(err)
	return strings.Replace(c.remote, h.token, made.Text, 1)
}

func approvalIn(t *testing.T, out string) string {
	t.Helper()
	option := regexp.MustCompile(`approve=\w+`).FindString(out)
	if option == "" {
		t.Fatalf("no approval is offered:\n%s", out)
	}
	return option
}

func TestAPushToAProjectReleasesOnlyWhatChanged(t *testing.T) {
	t.Parallel()
	h := newHostWithDatabases(t)
	c, f := newProjectClone(h, committedFile+committedDatabase), &followedProject{host: h}
	out := c.must("push", "paas", "main")
	t.Log(out)
	contains(t, out, "+ web (app shop-web): create", "3 to create", "web: ", "project shop runs commit")
	second := c.commit(map[string]string{"web/new": "1"})
	contains(t, c.must("push", "paas", "main"), "1 to update", "2 unchanged")
	if f.wantReleases(2, 1); h.currentRelease("shop-web").Commit != second {
		t.Errorf("the release is %+v", h.currentRelease("shop-web"))
	}
	for text, reason := range map[string]string{"": "compose.yaml", "services: {}": "no services",
		strings.Replace(committedFile, "build: worker", "build: ../..", 1) + committedDatabase: "outside",
		committedFile + committedDatabase + "  x: {image: a, privileged: true}":                "compose.yaml:6"} {
		c.commit(map[string]string{"compose.yaml": text + "\n"})
		if out := c.refused("push", "paas", "main"); !strings.Contains(out, reason) || strings.Contains(out, h.dir) {
			t.Errorf("want %q, and no path of the server:\n%s", reason, out)
		}
	}
	contains(t, c.must("push", "paas", "main:draft"), "Branch draft is stored, not deployed: shop deploys from main")
	contains(t, c.refused("push", "paas", ":main"), "project shop is deployed from it")
	contains(t, c.refused("push", "-o", "canary=5", "paas", "main"), "only option is approve=ID")
	f.wantReleases(2, 1)
	contains(t, c.refs(), second+"\trefs/heads/main")
}

func TestAPushThatRemovesDataNeedsApproval(t *testing.T) {
	t.Parallel()
	h := newHostWithDatabases(t)
	c := newProjectClone(h, committedFile+committedDatabase)
	h.must(errorOf(h.client.CreateProject(t.Context(), api.CreateProject{Name: "other"})))
	developer, viewer := c.remoteOf("ann", "shop", cluster.RoleDeveloper), c.remoteOf("vic", "shop", cluster.RoleViewer)
	contains(t, c.refused("ls-remote", c.remoteOf("eve", "other", cluster.RoleOwner)), "requires the role viewer in project shop")
	contains(t, c.refused("push", viewer, "main"), "permission denied")
	c.must("push", developer, "main")
	contains(t, c.must("ls-remote", viewer), "refs/heads/main")

	c.commit(map[string]string{"compose.yaml": committedFile})
	out := c.refused("push", "paas", "main")
	t.Log(out)
	contains(t, out, "- db (app shop-db): destroy", "it destroys service db", "nothing was changed")
	stale := approvalIn(t, out)
	c.commit(map[string]string{"web/new": "1"})
	approval := approvalIn(t, c.refused("push", "-o", stale, "paas", "main"))
	contains(t, c.refused("push", developer, "main"), "ask an operator", approval)
	contains(t, c.refused("push", "-o", approval, developer, "main"), "operator")
	h.wantError(errorOf(h.client.HeldCommit(t.Context(), "shop")), cluster.KindConflict, "approved by repeating it")
	if h.server.Store.State().LookupApp("shop-db") == nil || h.latestOf("shop-web") != 1 {
		t.Fatal("a refused push has changed the project")
	}
	c.must("push", "-o", approval, "paas", "main")
	if st := h.server.Store.State(); st.LookupApp("shop-db") != nil || !st.HasData("shop-db") || h.latestOf("shop-web") != 2 {
		t.Errorf("services: %v", st.Members("shop"))
	}
}

func TestAProjectWithASourceRefusesPushes(t *testing.T) {
	t.Parallel()
	f := followProject(newHostWithDatabases(t))
	c := newClone(f.host, shopRepository)
	c.commit(map[string]string{"compose.yaml": committedFile})
	contains(t, c.refused("push", "paas", "main"), "does not accept pushes", "paas source remove -p shop")
	contains(t, c.retarget(f.host, "projects/none").refused("push", "paas", "main"), "paas projects create none")
}

func TestAPushToAProjectSurvivesItsLeader(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	first, others := g.leader()
	c := newProjectClone(g[others[0]], "services: {web: {build: web, ports: ['3000']}}")
	c.must("push", "paas", "main")
	one := strings.TrimSpace(c.must("rev-parse", "HEAD"))
	g[first].stop()
	c.retarget(g[others[1]], shopRepository)
	copied := filepath.Join(t.TempDir(), "copy")
	c.must("clone", "-q", strings.TrimSpace(c.must("remote", "get-url", "paas")), copied)
	contains(t, c.must("-C", copied, "rev-parse", "HEAD"), one)
	c.commit(map[string]string{"web/new": "1"})
	contains(t, c.must("push", "paas", "main"), "1 to update")

	c.h.must(c.h.client.DestroyProject(t.Context(), "shop", "shop", false))
	g.await("the repository is removed", func() bool {
		_, err := os.Stat(c.h.server.Components().Git.Repositories().Path("project.shop"))
		return os.IsNotExist(err)
	})
	c.h.must(errorOf(c.h.client.CreateProject(t.Context(), api.CreateProject{Name: "shop"})))
	if refs := c.refs(); strings.Contains(refs, "refs/") {
		t.Errorf("a new project has inherited %s", refs)
	}
}

func TestABackupRestoresTheRepositoryOfAProject(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	c := newProjectClone(h, committedFile)
	c.must("push", "paas", "main:draft")
	before := c.refs()
	backup, _ := h.backup(true)
	if v := h.replace(backup); v.Repositories != 1 || c.retarget(h, shopRepository).refs() != before {
		t.Errorf("%d repositories, with the refs %s", v.Repositories, c.refs())
	}
}

func TestAPushToAProjectWorksOverSSH(t *testing.T) {
	t.Parallel()
	h := newHostWithDatabases(t)
	h.ssh = "127.0.0.1:0"
	h.restart()
	c, key := newProjectClone(h, committedFile), filepath.Join(t.TempDir(), "key")
	if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key).CombinedOutput(); err != nil {
		t.Skipf("ssh-keygen is needed: %v %s", err, out)
	}
	public, err := os.ReadFile(key + ".pub")
	h.must(err)
	ann := h.invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
	h.must(errorOf(ann.AddSSHKey(t.Context(), api.AddSSHKey{PublicKey: string(public), Name: "laptop"})))
	access, err := h.client.SSHAccess(t.Context())
	h.must(err)
	fixture.WriteFile(t, key+".hosts", "* "+access.HostKey+"\n")
	c.env = append(c.env, "GIT_SSH_COMMAND=ssh -F /dev/null -o BatchMode=yes -o IdentitiesOnly=yes -i "+key+" -o UserKnownHostsFile="+key+".hosts")
	c.must("remote", "set-url", "paas", "ssh://git@"+access.Servers[0].Address+"/git/"+shopRepository+".git")
	contains(t, c.must("push", "paas", "main"), "2 to create", "project shop runs commit")
	last := c.commit(map[string]string{"compose.yaml": strings.Replace(committedFile, "build: worker", `build: worker, ports: ["80"]`, 1)})
	c.must("push", "-o", approvalIn(t, c.refused("push", "paas", "main")), "paas", "main")
	contains(t, c.refs(), last+"\trefs/heads/main")
}

func TestAPushThatBuildsRolledBackCodeChangesNoService(t *testing.T) {
	t.Parallel()
	h := newHostWithDatabases(t)
	c, f := newProjectClone(h, committedFile+committedDatabase), &followedProject{host: h}
	c.must("push", "paas", "main")
	h.mustDeploy("shop-web", procfile("web: ok 2"))
	h.change(h.client.Rollback(t.Context(), "shop-web", api.Rollback{}))
	c.commit(map[string]string{"web/Procfile": "web: ok 2", "worker/Procfile": "web: ok 2"})
	out := c.refused("push", "paas", "main")
	contains(t, out, "Checking whether web", "nothing was changed", "rolled back")
	f.wantReleases(3, 1)
	c.must("push", "-o", approvalIn(t, out), "paas", "main")
	f.wantReleases(4, 2)
}
