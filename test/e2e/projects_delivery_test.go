//go:build e2e && delivery

package e2e

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/browser"
	"paas/internal/testutil/gitea"
)

// storeServices is a Compose file of three services. Its placeholders add the database.
const storeServices = `services:
  web:
    build: web
    ports: ["8000"]
    depends_on: [api]
  api:
    build: api
    ports: ["8000"]
%s  worker:
    build: worker
    depends_on: [api]
%s`

// storeFiles returns a repository whose services each serve their text, and the variable GREETING.
func storeFiles() gitea.Files {
	files := gitea.Files{"compose.yaml": fmt.Sprintf(storeServices, "    depends_on: [db]\n",
		"  db:\n    image: postgres:17\n    x-paas: {managed: {plan: tiny}}\n")}
	for _, service := range []string{"web", "api", "worker"} {
		files[service+"/Dockerfile"] = "FROM busybox:latest\nCOPY start text /\nCMD [\"sh\", \"/start\"]\n"
		files[service+"/text"] = service + " 1"
		files[service+"/start"] = `mkdir -p /tmp/www; echo "$(cat /text) $GREETING" >/tmp/www/index.html
trap 'kill $!' TERM; httpd -f -p 8000 -h /tmp/www & wait
`
	}
	return files
}

// projectJourney uses the dashboard by clicking and typing alone. The CLI prints the first link, and reads the state.
type projectJourney struct {
	*delivery
	b    *tab
	repo *gitea.Repo
}

// click clicks the link or button with a text inside the element that an XPath finds.
func (j *projectJourney) click(within, text string) {
	j.t.Helper()
	j.b.do(20*time.Second, chromedp.Click(fmt.Sprintf(`%s//*[self::a or self::button or self::summary or self::label]`+
		`[normalize-space(.)=%q or .//text()[normalize-space(.)=%[2]q]]`, within, text)))
}

// confirm clicks the button of a confirmation, which is a page or a dialog.
func (j *projectJourney) confirm(button string) {
	j.t.Helper()
	j.click(`//form[@class="confirm"]`, button)
}

func (j *projectJourney) enter(field, text string) {
	j.t.Helper()
	j.b.do(20*time.Second, chromedp.SendKeys(fmt.Sprintf(`(//main//*[@name=%q])[1]`, field), text))
}

// sees waits for an element of the live page to contain a text.
func (j *projectJourney) sees(id, text string) {
	j.t.Helper()
	j.b.do(3*time.Minute, chromedp.WaitReady(fmt.Sprintf(`//*[@id=%q][contains(., %q)]`, id, text)))
}

// open goes from the first page to an entry in the menu of the project store, or of one of its environments.
func (j *projectJourney) open(environment, entry string) {
	j.t.Helper()
	j.click(`//*[@id="crumbs"]`, "paas")
	j.click(`//*[@id="project-store"]/div`, "store")
	name := "store"
	if environment != "" {
		name += "-" + environment
		j.click(`//*[@id="environments"]`, environment)
	}
	rail := fmt.Sprintf(`//*[@id="rail"][@aria-label=%q]`, name)
	j.click(rail, entry)
	j.b.do(20*time.Second, chromedp.WaitReady(fmt.Sprintf(`%s/a[@aria-current]/span[.=%q]`, rail, entry)))
}

// openDatabase goes through the graph to an entry in the menu of an environment's database.
func (j *projectJourney) openDatabase(environment, entry string) {
	j.t.Helper()
	j.open(environment, "Overview")
	j.click(`//*[@id="graph"]/*[name()="svg"]`, "db") // the list for phones has the same link
	j.click(`//*[@id="rail"]`, entry)
}

func (j *projectJourney) sql(environment, statement, want string) {
	j.t.Helper()
	j.openDatabase(environment, "Data")
	j.click("//main", "Console")
	j.b.shows("app=", 20*time.Second)
	j.b.do(10*time.Second, chromedp.SendKeys(chromedp.CSS("#term-input"), statement+"\r"))
	j.b.shows(want, 20*time.Second)
}

// push adds a commit to main, and waits until the open Source page shows it in a state.
func (j *projectJourney) push(files gitea.Files, state cluster.CommitState) string {
	j.t.Helper()
	commit := j.repo.Push("main", files)
	j.sees("commit-"+commit[:7], string(state))
	return commit
}

// releases returns the newest release of each service of store.
func (j *projectJourney) releases() map[string]cluster.ReleaseVersion {
	j.t.Helper()
	var info api.ProjectInfo
	j.into(&info, j.home, "projects", "info", "store")
	all := map[string]cluster.ReleaseVersion{}
	for _, a := range info.Apps {
		all[a.Project.Service] = a.Latest
	}
	return all
}

func (j *projectJourney) responds(app, want string) {
	j.t.Helper()
	j.await(app+" serves "+want, 2*time.Minute, func() string { return ask(j.client, "https://"+app+".localhost/", want) })
}

func TestAProjectFromGitByClickingAlone(t *testing.T) {
	d := &delivery{gitea: gitea.Start(t), host: newServiceHost(t)}
	d.team = d.gitea.User("team")
	j := &projectJourney{delivery: d, b: newTab(t, browser.HeadlessShell), repo: d.team.Repo("store")}
	j.b.do(20*time.Second, chromedp.EmulateViewport(1280, 900),
		chromedp.Navigate(strings.TrimSpace(d.must(d.home, "open", "--dashboard", "--print"))))
	j.click("//main", "Later")
	for _, step := range []struct {
		name string
		run  func()
	}{
		{"connect", j.connect}, {"push to one service", j.pushOneService}, {"pull request", j.openPullRequest},
		{"clone with data", j.cloneWithData}, {"shared variable", j.shareVariable}, {"promote", j.promote},
		{"remove the database", j.removeDatabase},
	} {
		began := time.Now()
		step.run()
		t.Logf("%s: %v", step.name, time.Since(began).Round(time.Second))
	}
}

func (j *projectJourney) connect() {
	first := j.repo.Push("main", storeFiles())
	j.click("//main", "Git repository")
	j.enter("url", j.repo.URL)
	j.click("//main", "Private repository")
	j.enter("token", j.team.Token)
	j.enter("env", "GREETING=hello")
	j.click("//main", "Detect settings")
	j.click("//main", "Deploy all services")
	j.click(`//*[@id="rail"]`, "Source")
	j.sees("commit-"+first[:7], "deployed")
	j.open("", "Overview")
	for _, service := range []string{"web", "api", "worker", "db"} {
		j.sees("node-app-store-"+service, "healthy")
	}
	j.sees("graph", "store-web.localhost")
	j.sees("graph", "· in use")
	j.responds("store-web", "web 1 hello")
}

func (j *projectJourney) pushOneService() {
	want := j.releases()
	want["api"]++
	j.open("", "Source")
	commit := j.push(gitea.Files{"api/text": "api 2"}, cluster.CommitDeployed)
	j.sees("commit-"+commit[:7], "store-api "+want["api"].String())
	if row, got := j.b.read("#commit-"+commit[:7]), j.releases(); strings.Count(row, "store-") != 1 || !maps.Equal(got, want) {
		j.t.Errorf("the page shows %q; the releases are %v, want %v", row, got, want)
	}
	j.responds("store-api", "api 2 hello")
}

func (j *projectJourney) openPullRequest() {
	j.open("", "Reviews")
	j.click("//main", "Turn on")
	j.b.shows("Review environments are on", 20*time.Second)
	j.repo.Push("redesign", gitea.Files{"web/text": "web redesigned"})
	number := j.repo.OpenPull(j.repo, "redesign", "Redesign the store")
	name := fmt.Sprint("store-pr-", number)
	j.sees(fmt.Sprint("review-", number), "live")
	j.click("//main//table", name)
	j.sees("node-app-"+name+"-db", "healthy")
	j.responds(name+"-web", "web redesigned")
	j.responds("store-web", "web 1 hello")

	j.open("", "Reviews")
	j.repo.ClosePull(number)
	j.b.shows("No open pull requests", time.Minute)
}

func (j *projectJourney) cloneWithData() {
	j.sql("", "create table orders as select 'copied' as item;", "SELECT 1")
	j.click(`//*[@id="rail"]`, "Backups")
	j.click("//main", "Back up now")
	j.b.shows("The backup is complete", time.Minute)

	j.open("", "Environments")
	j.enter("environment", "staging")
	j.click("//main", "Fill its databases and volumes from the latest backups")
	j.click("//main", "Clone…")
	j.click("//main//fieldset", "GREETING")
	j.click("//main", "Review plan")
	j.b.shows("It inherits GREETING.", 20*time.Second)
	j.confirm("Create")
	j.b.shows("The clone of store is running", 3*time.Minute)
	j.responds("store-staging-api", "api 2 hello")

	const list = "select 'has ' || string_agg(item, '+' order by item) || '.' from orders;"
	j.sql("staging", "insert into orders values ('staged'); "+list, "has copied+staged.")
	j.sql("", list, "has copied.")
}

func (j *projectJourney) shareVariable() {
	j.open("staging", "Variables")
	j.enter("set.GREETING", "howdy")
	j.click("//main", "Review changes…")
	j.confirm("Apply and deploy")
	j.sees("graph", "web")
	j.responds("store-staging-api", "api 2 howdy")
	j.responds("store-staging-web", "web 1 howdy")
	j.responds("store-web", "web 1 hello")
}

// promote lets staging follow a branch, so that it has an image which store lacks.
func (j *projectJourney) promote() {
	commit := j.repo.Push("next", gitea.Files{"web/text": "web 2"})
	j.open("staging", "Source")
	j.enter("url", j.repo.URL)
	j.enter("branch", "next")
	j.click("//main", "Private repository")
	j.enter("token", j.team.Token)
	j.click("//main", "Connect and deploy")
	j.b.shows("store-staging follows next", 20*time.Second)
	j.open("staging", "Source")
	j.sees("commit-"+commit[:7], "deployed")

	j.open("staging", "Environments")
	j.click(`//*[@id="environment-store"]`, "Compare")
	j.sees("differences", "variable GREETING")
	j.open("staging", "Environments")
	j.click(`//*[@id="environment-store"]`, "Promote to store…")
	j.confirm("Promote")
	j.b.shows("store runs the promoted images", 2*time.Minute)
	j.responds("store-web", "web 2 hello")
}

func (j *projectJourney) removeDatabase() {
	before := j.releases()
	j.open("", "Source")
	commit := j.push(gitea.Files{"compose.yaml": fmt.Sprintf(storeServices, "", "")}, cluster.CommitHeld)
	j.sees("held", "db (app store-db)")
	j.sql("", "select 'still ' || item from orders;", "still copied")
	if got := j.releases(); !maps.Equal(got, before) {
		j.t.Errorf("the waiting commit has changed the releases from %v to %v", before, got)
	}

	j.click(`//*[@id="crumbs"]`, "paas")
	j.click(`//*[@id="project-store"]`, "A commit waits for approval")
	j.click(`//*[@id="held"]`, "Approve…")
	j.confirm("Approve")
	j.sees("commit-"+commit[:7], "deployed")
	if _, kept := j.releases()["db"]; kept {
		j.t.Error("the approved commit has kept the database")
	}
}
