package ui

import (
	"context"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"paas/api"
	"paas/api/apitest"
	"paas/ui/databases"
)

// offeringNode has a node with an offer, and records the database of the last task.
type offeringNode struct {
	apitest.Fake
	created chan api.CreateService
}

func (f *offeringNode) StartTask(ctx context.Context, in api.StartTask) (*api.TaskInfo, error) {
	f.created <- *in.Steps[0].Database
	return f.Fake.StartTask(ctx, in)
}

func TestTheFormOfANewDatabaseOffersDisks(t *testing.T) {
	var node api.NodeDetail
	node.ID, node.Name, node.Offers = "n1", "h1", []string{"/mnt/big"}
	fake := &offeringNode{created: make(chan api.CreateService, 1)}
	fake.Data = &apitest.Data{Nodes: []api.NodeDetail{node}}
	site := siteFor(t, apitest.Services(fake), databases.Register)
	send := func(method, form string) string {
		w, r := httptest.NewRecorder(), httptest.NewRequest(method, "/databases/new", strings.NewReader(form))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.AddCookie(&http.Cookie{Name: site.CookieName(r), Value: "session"})
		site.ServeHTTP(w, r)
		return w.Body.String()
	}
	page := send("GET", "")
	form := regexp.MustCompile(`(?s)name="key" value="(\w+)".*<option value="([^"]*)">/mnt/big on h1`).FindStringSubmatch(page)
	if form == nil {
		t.Fatalf("the page offers no disk: %s", page)
	}
	page = send("POST", "name=db&engine=postgres&key="+form[1]+"&disk="+form[2])
	if len(fake.created) == 0 {
		t.Fatalf("nothing was created: %s", page)
	}
	if in := <-fake.created; in.Node != "n1" || in.Disk != "/mnt/big" {
		t.Errorf("got %+v", in)
	}
}
