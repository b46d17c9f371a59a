//go:build slow

package gitops_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/server/data/recovery"
	"paas/server/servertest"
)

const shopRepository = "projects/shop"

// newProjectClone creates the project shop, and returns a work tree with one commit that is not pushed yet.
func newProjectClone(h *servertest.Host, file string) *servertest.Clone {
	h.Must(servertest.ErrorOf(h.Client.CreateProject(h.T.Context(), api.CreateProject{Name: "shop"})))
	c := servertest.NewClone(h, shopRepository)
	for _, dir := range []string{"web", "worker"} {
		h.Must(os.Mkdir(filepath.Join(c.Dir, dir), 0o700))
	}
	c.Commit(map[string]string{"compose.yaml": file, "web/Dockerfile": "FROM base", "web/Procfile": "web: ok",
		"worker/Dockerfile": "FROM base", "worker/Procfile": "web: ok"})
	return c
}

// refused runs git, demands a failure, and returns the output.
func refused(c *servertest.Clone, args ...string) string {
	c.Host.T.Helper()
	out, err := c.Git(args...)
	if err == nil {
		c.Host.T.Fatalf("git %v succeeded:\n%s", args, out)
	}
	return out
}

// remoteOf returns the clone's URL with the token of a new user who has a role in one project.
func remoteOf(c *servertest.Clone, name cluster.UserName, project cluster.ProjectName, role cluster.Role) string {
	h, ctx := c.Host, c.Host.T.Context()
	h.Must(servertest.ErrorOf(h.Client.CreateUser(ctx, api.CreateUser{Name: name, Projects: map[cluster.ProjectName]cluster.Role{project: role}})))
	link, err := h.Client.InviteUser(ctx, name)
	h.Must(err)
	_, invitation, _ := strings.Cut(link.URL, "token=")
	made, err := h.As(invitation).Login(ctx, api.Login{Name: "laptop", Session: true})
	h.Must(err)
	return strings.Replace(c.Remote, h.Token, made.Text, 1)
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
	h := servertest.NewHostWithDatabases(t)
	c, f := newProjectClone(h, servertest.CommittedFile+servertest.CommittedDatabase), &servertest.FollowedProject{Host: h}
	out := c.Must("push", "paas", "main")
	t.Log(out)
	servertest.WantText(t, out, "+ web (app shop-web): create", "3 to create", "web: ", "project shop runs commit")
	second := c.Commit(map[string]string{"web/new": "1"})
	servertest.WantText(t, c.Must("push", "paas", "main"), "1 to update", "2 unchanged")
	wantReleases(f, 2, 1)
	if h.CurrentRelease("shop-web").Commit != second {
		t.Errorf("the release is %+v", h.CurrentRelease("shop-web"))
	}
	for text, reason := range map[string]string{"": "compose.yaml", "services: {}": "no services",
		strings.Replace(servertest.CommittedFile, "build: worker", "build: ../..", 1) + servertest.CommittedDatabase: "outside",
		servertest.CommittedFile + servertest.CommittedDatabase + "  x: {image: a, privileged: true}":                "compose.yaml:6"} {
		c.Commit(map[string]string{"compose.yaml": text + "\n"})
		if out := refused(c, "push", "paas", "main"); !strings.Contains(out, reason) || strings.Contains(out, h.Dir) {
			t.Errorf("want %q, and no path of the server:\n%s", reason, out)
		}
	}
	servertest.WantText(t, c.Must("push", "paas", "main:draft"), "Branch draft is stored, not deployed: shop deploys from main")
	servertest.WantText(t, refused(c, "push", "paas", ":main"), "project shop is deployed from it")
	servertest.WantText(t, refused(c, "push", "-o", "canary=5", "paas", "main"), "options are verbose and approve=ID")
	wantReleases(f, 2, 1)
	servertest.WantText(t, c.Refs(), second+"\trefs/heads/main")
}

func TestAPushThatRemovesDataNeedsApproval(t *testing.T) {
	t.Parallel()
	h := servertest.NewHostWithDatabases(t)
	c := newProjectClone(h, servertest.CommittedFile+servertest.CommittedDatabase)
	h.Must(servertest.ErrorOf(h.Client.CreateProject(t.Context(), api.CreateProject{Name: "other"})))
	developer, viewer := remoteOf(c, "ann", "shop", cluster.RoleDeveloper), remoteOf(c, "vic", "shop", cluster.RoleViewer)
	servertest.WantText(t, refused(c, "ls-remote", remoteOf(c, "eve", "other", cluster.RoleOwner)), "requires the role viewer in project shop")
	servertest.WantText(t, refused(c, "push", viewer, "main"), "permission denied")
	c.Must("push", developer, "main")
	servertest.WantText(t, c.Must("ls-remote", viewer), "refs/heads/main")

	c.Commit(map[string]string{"compose.yaml": servertest.CommittedFile})
	out := refused(c, "push", "paas", "main")
	t.Log(out)
	servertest.WantText(t, out, "- db (app shop-db): destroy", "it destroys service db", "nothing was changed")
	stale := approvalIn(t, out)
	c.Commit(map[string]string{"web/new": "1"})
	approval := approvalIn(t, refused(c, "push", "-o", stale, "paas", "main"))
	servertest.WantText(t, refused(c, "push", developer, "main"), "ask an operator", approval)
	servertest.WantText(t, refused(c, "push", "-o", approval, developer, "main"), "operator")
	h.WantError(servertest.ErrorOf(h.Client.HeldCommit(t.Context(), "shop")), cluster.KindConflict, "approved by repeating it")
	if h.Server.Store.State().LookupApp("shop-db") == nil || h.LatestOf("shop-web") != 1 {
		t.Fatal("a refused push has changed the project")
	}
	c.Must("push", "-o", approval, "paas", "main")
	if st := h.Server.Store.State(); st.LookupApp("shop-db") != nil || !st.HasData("shop-db") || h.LatestOf("shop-web") != 2 {
		t.Errorf("services: %v", st.Members("shop"))
	}
}

func TestAProjectWithASourceRefusesPushes(t *testing.T) {
	t.Parallel()
	f := servertest.FollowProject(servertest.NewHostWithDatabases(t))
	c := servertest.NewClone(f.Host, shopRepository)
	c.Commit(map[string]string{"compose.yaml": servertest.CommittedFile})
	servertest.WantText(t, refused(c, "push", "paas", "main"), "does not accept pushes", "paas source remove -p shop")
	servertest.WantText(t, refused(c.Retarget(f.Host, "projects/none"), "push", "paas", "main"), "paas projects create none")
}

func TestAPushToAProjectSurvivesItsLeader(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroup(t, 3)
	first, others := g.Leader()
	c := newProjectClone(g[others[0]], "services: {web: {build: web, ports: ['3000']}}")
	c.Must("push", "paas", "main")
	one := strings.TrimSpace(c.Must("rev-parse", "HEAD"))
	g[first].Stop()
	c.Retarget(g[others[1]], shopRepository)
	copied := filepath.Join(t.TempDir(), "copy")
	c.Must("clone", "-q", strings.TrimSpace(c.Must("remote", "get-url", "paas")), copied)
	servertest.WantText(t, c.Must("-C", copied, "rev-parse", "HEAD"), one)
	c.Commit(map[string]string{"web/new": "1"})
	servertest.WantText(t, c.Must("push", "paas", "main"), "1 to update")

	c.Host.Must(c.Host.Client.DestroyProject(t.Context(), "shop", "shop", false))
	g.Await("the repository is removed", func() bool {
		_, err := os.Stat(c.Host.Server.Components().Git.Repositories().Path("project.shop"))
		return os.IsNotExist(err)
	})
	c.Host.Must(servertest.ErrorOf(c.Host.Client.CreateProject(t.Context(), api.CreateProject{Name: "shop"})))
	if refs := c.Refs(); strings.Contains(refs, "refs/") {
		t.Errorf("a new project has inherited %s", refs)
	}
}

func TestABackupRestoresTheRepositoryOfAProject(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	c := newProjectClone(h, servertest.CommittedFile)
	c.Must("push", "paas", "main:draft")
	before := c.Refs()
	backup, _ := h.Backup(true)
	if v := h.Replace(backup); v.Repositories != 1 || c.Retarget(h, shopRepository).Refs() != before {
		t.Errorf("%d repositories, with the refs %s", v.Repositories, c.Refs())
	}
}

func TestAPushToAProjectWorksOverSSH(t *testing.T) {
	t.Parallel()
	h := servertest.NewHostWithDatabases(t)
	h.SSH = "127.0.0.1:0"
	h.Restart()
	c := newProjectClone(h, servertest.CommittedFile)
	ann := h.Invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
	c.UseSSH(ann, shopRepository)
	servertest.WantText(t, c.Must("push", "paas", "main"), "2 to create", "project shop runs commit")
	last := c.Commit(map[string]string{"compose.yaml": strings.Replace(servertest.CommittedFile, "build: worker", `build: worker, ports: ["80"]`, 1)})
	c.Must("push", "-o", approvalIn(t, refused(c, "push", "paas", "main")), "paas", "main")
	servertest.WantText(t, c.Refs(), last+"\trefs/heads/main")
}

func TestAPushThatBuildsRolledBackCodeChangesNoService(t *testing.T) {
	t.Parallel()
	h := servertest.NewHostWithDatabases(t)
	c, f := newProjectClone(h, servertest.CommittedFile+servertest.CommittedDatabase), &servertest.FollowedProject{Host: h}
	c.Must("push", "paas", "main")
	h.MustDeploy("shop-web", servertest.Procfile("web: ok 2"))
	h.Change(h.Client.Rollback(t.Context(), "shop-web", api.Rollback{}))
	c.Commit(map[string]string{"web/Procfile": "web: ok 2", "worker/Procfile": "web: ok 2"})
	out := refused(c, "push", "paas", "main")
	servertest.WantText(t, out, "Checking whether web", "nothing was changed", "rolled back")
	wantReleases(f, 3, 1)
	// The approval covers the code of web, and not that of worker, which is rolled back meanwhile.
	h.MustDeploy("shop-worker", servertest.Procfile("web: ok 2"))
	h.Change(h.Client.Rollback(t.Context(), "shop-worker", api.Rollback{}))
	out = refused(c, "push", "-o", approvalIn(t, out), "paas", "main")
	servertest.WantText(t, out, "nothing was changed", "shop-worker")
	wantReleases(f, 3, 3)
	c.Must("push", "-o", approvalIn(t, out), "paas", "main")
	wantReleases(f, 4, 4)
}

func TestTheBucketHasTheRepositoriesOfProjects(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	newProjectClone(h, "services: {web: {build: web, ports: ['3000']}}").Must("push", "paas", "main")
	from := h.UseBucket(&fakes3.Server{})
	h.Await("the bucket has a backup", func() bool { return servertest.ErrorOf(recovery.ListBucket(t.Context(), from)) == nil })
	if b, err := recovery.VerifyBucket(t.Context(), from); err != nil || b.Repositories != 1 || b.LostRepositories != nil {
		t.Errorf("got %+v, %v", b, err)
	}
}
