//go:build e2e && delivery

package e2e

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/gitea"
	"paas/server/git/forge"
)

// guestbookFiles returns the sample guestbook with tests that fail unless their database is empty.
func guestbookFiles(t *testing.T) gitea.Files {
	files := gitea.Files{
		"check.js": `import pg from 'pg'
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL })
await db.query('create table visits (id int)')
console.log('tested with the key', process.env.PAYMENT_KEY)
await db.end()
`,
		"seed.js": `import pg from 'pg'
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL })
await db.query("insert into visits (path) select 'seed' from generate_series(1, 100)")
await db.end()
`,
		"paas.toml": "[test]\ncommand = 'node check.js'\n[review]\nseed = 'node seed.js'\n"}
	for _, name := range []string{"index.js", "package.json"} {
		text := fixture.ReadFile(t, "../../scripts/samples/guestbook/"+name)
		files[name] = string(text)
	}
	return files
}

func greeting(files gitea.Files, word string) gitea.Files {
	return gitea.Files{"index.js": strings.Replace(files["index.js"], "You are guest", word+", guest", 1)}
}

// newGuestbook returns a cluster whose app shop follows a repository and has a database with one visit.
func newGuestbook(t *testing.T) (*delivery, *gitea.Repo, gitea.Files) {
	d, files := newDelivery(t), guestbookFiles(t)
	id := d.cluster()
	t.Cleanup(func() {
		d.shell(d.home, "docker ps -aq --filter label=paas.cluster="+id+" | xargs -r docker rm -f; "+
			"docker ps -aq --filter label=paas.keeper="+id+" | xargs -r docker rm -f; "+
			"docker volume ls -q --filter label=paas.cluster="+id+" | xargs -r docker volume rm")
	})
	repo := d.team.Repo("guestbook")
	first := repo.Push("main", files)
	d.appWithDatabase("shop")
	d.must(d.home, "config", "set", "PAYMENT_KEY=sandbox", "LIVE_KEY=live", "-a", "shop")
	d.setSource("shop", repo.URL)
	d.awaitCommit("shop", first, "deployed")
	d.serves("https://shop.localhost/", "guest 1.")
	return d, repo, files
}

func (d *delivery) appWithDatabase(app string) {
	d.must(d.home, "apps", "create", app, "--no-remote")
	d.must(d.home, "databases", "create", "postgres", app+"-db", "--version", "17", "--plan", "tiny")
	d.must(d.home, "link", app, app+"-db")
}

// wantVariables requires that a review app has exactly these variables, and those that describe its pull request.
func (d *delivery) wantVariables(app string, want ...string) {
	d.t.Helper()
	want = append(want, "REVIEW_APP_BRANCH", "REVIEW_APP_PULL_REQUEST", "REVIEW_APP_URL")
	slices.Sort(want)
	var info api.AppInfo
	d.into(&info, d.home, "apps", "info", "-a", app)
	if got := slices.Sorted(maps.Keys(info.Config)); !slices.Equal(got, want) {
		d.t.Errorf("%s has the variables %v, want %v", app, got, want)
	}
}

func TestDeliveryFromPullRequestToProduction(t *testing.T) {
	d, repo, files := newGuestbook(t)
	d.must(d.home, "reviews", "on", "--inherit", "PAYMENT_KEY", "-a", "shop")

	commit := repo.Push("welcome", greeting(files, "Welcome"))
	number := repo.OpenPull(repo, "welcome", "Say <b>welcome</b> $(id)")
	review := d.awaitReview(d.home, strconv.Itoa(number), api.ReviewLive, "-a", "shop")
	if status := d.awaitStatus(repo, commit, "paas/shop/review", forge.Success); status.URL != review.URL {
		t.Errorf("the status links to %s, want %s", status.URL, review.URL)
	}
	d.serves("https://shop-pr-1.localhost/", "Welcome, guest 101.")
	d.wantVariables("shop-pr-1", "DATABASE_URL", "PAYMENT_KEY")
	contains(t, "the list", d.must(d.home, "reviews", "-a", "shop"), "Say <b>welcome</b> $(id)")

	broken := repo.Push("welcome", gitea.Files{"check.js": "process.exit(1)"})
	d.awaitStatus(repo, broken, "paas/shop/review", forge.Failure)
	fixed := repo.Push("welcome", gitea.Files{"check.js": files["check.js"]})
	d.awaitStatus(repo, fixed, "paas/shop/review", forge.Success)
	d.serves("https://shop-pr-1.localhost/", "Welcome, guest 102.") // the data stays, and the seed ran once

	d.gitea.Stop()
	d.must(d.home, "reviews", "on", "-a", "shop") // it reads the repository
	d.serves("https://shop-pr-1.localhost/", "Welcome, guest 103.")
	d.gitea.Resume()

	merged := repo.MergePull(number)
	deployed := d.awaitCommit("shop", merged, "deployed")
	contains(t, "the build log", d.must(d.home, "builds", "logs", string(deployed.Build), "-a", "shop"), "tested with the key undefined", "Tests passed")
	d.awaitStatus(repo, merged, "paas/shop", forge.Success)
	d.serves("https://shop.localhost/", "Welcome, guest 2.")

	d.appWithDatabase("production")
	d.must(d.home, "promote", "shop", "production")
	d.serves("https://production.localhost/", "Welcome, guest 1.")

	d.wantNoChildren()
	if out, _, _ := d.paas(d.home, "volumes", "backups", "-a", "shop-pr-1-shop-db", "--json"); strings.Contains(out, `"volume"`) {
		t.Errorf("the review app has left backups: %s", out)
	}
}

func TestDeliveryOfPullRequestsFromStrangers(t *testing.T) {
	d, repo, files := newGuestbook(t)
	d.must(d.home, "databases", "backup", "shop-db")
	d.must(d.home, "reviews", "on", "--inherit", "PAYMENT_KEY", "--copy-data", "-a", "shop")
	stranger := d.gitea.User("stranger")
	repo.AllowRead(stranger)
	fork := repo.Fork(stranger)
	forked := fork.Push("idea", greeting(files, "Hi"))
	fromFork := repo.OpenPull(fork, "idea", "An idea")
	pushed, _ := repo.As(stranger).PushForReview("main", greeting(files, "Hey"))
	for _, number := range []int{fromFork, pushed} {
		d.awaitReview(d.home, strconv.Itoa(number), api.ReviewUnapproved, "-a", "shop")
	}
	d.wantNoChildren()

	d.fails("full hash", "reviews", "approve", "1", "--commit", forked[:7], "-a", "shop")
	d.must(d.home, "reviews", "approve", "1", "--commit", forked, "-a", "shop")
	d.awaitStatus(repo, forked, "paas/shop/review", forge.Success)
	d.serves("https://shop-pr-1.localhost/", "Hi, guest 101.") // seeded, not copied
	d.wantVariables("shop-pr-1", "DATABASE_URL")
	fork.Push("idea", greeting(files, "Unread"))
	d.awaitReview(d.home, "1", api.ReviewUnapproved, "-a", "shop")
	d.serves("https://shop-pr-1.localhost/", "Hi, guest 102.")

	repo.Push("own", greeting(files, "Hello"))
	own := repo.OpenPull(repo, "own", "Our own")
	d.awaitReview(d.home, strconv.Itoa(own), api.ReviewLive, "-a", "shop")
	d.serves("https://shop-pr-3.localhost/", "Hello, guest 2.") // copied, not seeded

	for _, number := range []int{fromFork, pushed, own} {
		repo.ClosePull(number)
	}
	d.wantNoChildren()
}

func TestDeliveryTrustsOnlyAuthorsWithWriteAccess(t *testing.T) {
	d := newDelivery(t)
	repo := d.team.Repo("site")
	first := repo.Push("main", gitea.Files{"Dockerfile": "FROM busybox\nEXPOSE 8080\nCMD [\"httpd\", \"-f\", \"-p\", \"8080\"]\n"})
	d.must(d.home, "apps", "create", "shop", "--no-remote")
	d.must(d.home, "config", "set", "KEY=sandbox", "-a", "shop")
	d.setSource("shop", repo.URL)
	d.awaitCommit("shop", first, "deployed")
	d.must(d.home, "reviews", "on", "--inherit", "KEY", "-a", "shop")
	reader, writer := d.gitea.User("reader"), d.gitea.User("writer")
	repo.AllowRead(reader)
	repo.Call("PUT", "/collaborators/writer", map[string]string{"permission": "write"}, nil)

	old := repo.Push("old", gitea.Files{"note": "abandoned"})
	repo.OpenPull(repo.As(reader), "old", "An abandoned branch")
	contains(t, "the reason", d.awaitReview(d.home, "1", api.ReviewUnapproved, "-a", "shop").Reason, "has no write access")
	d.must(d.home, "reviews", "approve", "1", "--commit", old, "-a", "shop")
	for _, author := range []*gitea.User{writer, d.team} {
		repo.Push(author.Name, gitea.Files{"note": author.Name})
		repo.OpenPull(repo.As(author), author.Name, "A change")
	}
	for _, number := range []string{"1", "2", "3"} {
		d.awaitReview(d.home, number, api.ReviewLive, "-a", "shop")
		d.wantVariables("shop-pr-"+number, "KEY")
	}
}

func TestDeliveryReadsTheAccessOfGiteaTeams(t *testing.T) {
	type object = map[string]any
	server := gitea.Start(t)
	admin := server.User("boss")
	admin.Call("POST", "/orgs", object{"username": "acme"}, nil)
	var repo struct {
		URL string `json:"clone_url"`
	}
	admin.Call("POST", "/orgs/acme/repos", object{"name": "shop", "private": true}, &repo)
	address, err := url.Parse(repo.URL)
	if err != nil {
		t.Fatal(err)
	}
	ask := func(as *gitea.User, author string) (forge.Access, error) {
		token := cluster.Redacted(as.NewToken("write:repository", "read:organization"))
		client := forge.New(cluster.ForgeGitea, address, token, http.DefaultTransport)
		return client.AuthorAccess(t.Context(), forge.PullRequest{Author: author})
	}
	for code, want := range map[string]forge.Access{"read": forge.AccessRead, "write": forge.AccessWrite} {
		var team struct{ ID int }
		admin.Call("POST", "/orgs/acme/teams", object{"name": code, "permission": "read", "includes_all_repositories": true,
			"units_map": object{"repo.code": code, "repo.pulls": "write", "repo.wiki": "read"}}, &team)
		member := server.User("may-" + code)
		admin.Call("PUT", fmt.Sprintf("/teams/%d/members/%s", team.ID, member.Name), nil, nil)
		if got, err := ask(admin, member.Name); got != want {
			t.Errorf("%s: got %d, %v; want %d", member.Name, got, err, want)
		}
		if _, err := ask(member, admin.Name); !forge.HasStatus(err, http.StatusForbidden) {
			t.Errorf("with the token of %s: %v", member.Name, err)
		}
	}
}

// The build takes next to no time, so the start of the database is not hidden behind it.
func TestBenchDeliveryTestDatabase(t *testing.T) {
	h, dir := newServiceHost(t), t.TempDir()
	for name, text := range pipelineApp {
		h.write(dir, name, text)
	}
	h.must(dir, "apps", "create", "shop", "--no-remote")
	h.must(dir, "databases", "create", "postgres", "db", "--version", "17", "--plan", "tiny")
	h.must(dir, "link", "shop", "db")
	took := map[string][]time.Duration{}
	for round := range 6 {
		for _, services := range []string{"[]", "['postgres']"} {
			h.write(dir, "paas.toml", fmt.Sprintf("[test]\ncommand = 'false'\nservices = %s\n", services))
			began := time.Now()
			h.fails("exited with code 1", "deploy", dir, "-a", "shop")
			if round > 0 { // the first fills the build cache
				took[services] = append(took[services], time.Since(began))
			}
			h.wantNoChildren()
		}
	}
	without, with := slices.Sorted(slices.Values(took["[]"]))[2], slices.Sorted(slices.Values(took["['postgres']"]))[2]
	t.Logf("median of 5, from paas deploy to the test's result: %v without a database, %v with Postgres, which adds %v (target 5s)",
		without.Round(time.Millisecond), with.Round(time.Millisecond), (with - without).Round(time.Millisecond))
}
