package main

import (
	"html"
	"net/url"
	"slices"
	"strings"
	"testing"
)

// submit posts the hidden fields of the form in a page that has an action, and further fields.
func submit(t *testing.T, m *fakeCluster, page, action string, fields url.Values) (int, string) {
	t.Helper()
	for _, form := range forms.FindAllStringSubmatch(page, -1) {
		if form[1] == action {
			for _, field := range hidden.FindAllStringSubmatch(form[2], -1) {
				fields.Add(field[1], html.UnescapeString(field[2]))
			}
			return senderTo(t, m)("POST", action, "", fields)
		}
	}
	t.Fatalf("no form posts to %s:\n%s", action, page)
	return 0, ""
}

func expect(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(page, text) {
			t.Fatalf("the page lacks %q:\n%s", text, page)
		}
	}
}

func TestTheFirstPageListsEachAppOnceAndFindsAll(t *testing.T) {
	send := senderTo(t, newFakeCluster(1, 12, 12).addProjects(20))
	_, page := send("GET", "/", "", nil)
	expect(t, page, `id="project-store"`, `href="/projects/store-staging"`, "All 22 projects", `id="app-blog"`, `id="app-db" class="under"`)
	if strings.Contains(page, `id="app-store-web"`) || strings.Contains(page, `id="project-store-staging"`) {
		t.Error("a service or an environment is listed apart from its project")
	}
	_, page = send("GET", "/?q=store-staging", "", nil)
	expect(t, page, `id="app-store-staging-web"`)
	_, page = send("GET", "/projects?q=team-19", "", nil)
	expect(t, page, `id="project-team-19"`, "1–1 of 1")
}

func TestAnEditedFileSurvivesItsErrorAndIsApplied(t *testing.T) {
	m := newFakeCluster(1, 1, 1).addProjects(0)
	const at = "/projects/wiki/file"
	_, page := senderTo(t, m)("GET", at, "", nil)
	if strings.Contains(page, "${TAG}") {
		t.Error("a link, which may be prefetched, reveals the file")
	}
	_, page = submit(t, m, page, at, url.Values{})
	expect(t, page, "image: wiki:${TAG}", "TAG=2")
	_, page = submit(t, m, page, at+"/plan", url.Values{"compose": {"services: [broken"}})
	expect(t, page, `id="form-problem"`, "services: [broken")
	_, page = submit(t, m, page, at+"/plan", url.Values{"compose": {"services: {cache: {image: 'x:${TAG}'}}"}, "env": {"TAG=3"}})
	expect(t, page, "Apply project wiki?", "cache (app wiki-cache)")
	submit(t, m, page, at+"/apply", url.Values{})
	if steps := m.Snapshot().Task.Steps; len(steps) != 1 || steps[0].Kind != "project" || steps[0].Name != "wiki" {
		t.Errorf("the task has the steps %+v", steps)
	}
}

func TestACloneKeepsItsChoicesOnTheWayBackFromThePlan(t *testing.T) {
	m := newFakeCluster(1, 1, 1).addProjects(0)
	const at = "/projects/store/environments"
	_, page := senderTo(t, m)("GET", at, "", nil)
	_, page = submit(t, m, page, at+"/clone", url.Values{"environment": {"demo"}})
	_, page = submit(t, m, page, at+"/clone/plan", url.Values{"environment": {"demo"}, "copy-data": {"yes"},
		"inherit": {"SENTRY_DSN", "SERVICE_PASSWORD_KEY"}})
	expect(t, page, "Create store-demo?", "It inherits SENTRY_DSN, SERVICE_PASSWORD_KEY.")
	_, page = submit(t, m, strings.Replace(page, "/clone/apply", "/clone", 1), at+"/clone", url.Values{})
	expect(t, page, `value="demo"`, `value="yes" checked`, `value="SENTRY_DSN" checked`, `value="SERVICE_PASSWORD_KEY" checked`, `value="LOG_LEVEL">`)
}

func TestAProjectIsDestroyedOnlyByItsName(t *testing.T) {
	m := newFakeCluster(1, 1, 1).addProjects(0)
	const at = "/projects/wiki/destroy"
	_, page := senderTo(t, m)("GET", at, "", nil)
	for _, c := range [][2]string{{"store", "data"}, {"wiki", "keep"}, {"wiki", "data"}} {
		submit(t, m, page, at, url.Values{"name": {c[0]}, "option": {c[1]}})
	}
	got := slices.DeleteFunc(m.Calls(), func(call string) bool { return !strings.HasPrefix(call, "DestroyProject") })
	if want := []string{"DestroyProject wiki wiki", "DestroyProject wiki wiki true"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAPlanThatNoLongerWaitsIsNotOfferedForApproval(t *testing.T) {
	send := senderTo(t, newFakeCluster(1, 1, 1).addProjects(0))
	if status, page := send("GET", "/projects/store/source/approve/ffffffffffff", "", nil); status != 409 {
		t.Errorf("status %d:\n%s", status, page)
	}
}

// BenchmarkProjects serves pages of a cluster with 500 apps, of which 400 are in 100 projects and environments.
func BenchmarkProjects(b *testing.B) {
	send := senderTo(b, newFakeCluster(9, 100, 200).addProjects(96))
	for name, path := range map[string]string{"first-page": "/", "list": "/projects", "project": "/projects/store"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				status, page := send("GET", path, "", nil)
				if status != 200 {
					b.Fatalf("status %d:\n%s", status, page)
				}
				b.ReportMetric(float64(len(page))/1024, "KiB")
			}
		})
	}
}
