package cli

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api"
	"paas/api/apitest"
	"paas/cluster"
)

// failingLink has links whose deployment fails.
type failingLink struct{ apitest.Fake }

func (*failingLink) Link(_ context.Context, app cluster.AppName, _ api.CreateLink) (*api.DeployResult, error) {
	return &api.DeployResult{App: app, Release: 2, Deployment: "d-9"}, nil
}

func (*failingLink) WatchDeployment(context.Context, cluster.AppName, cluster.DeploymentID, func(api.Progress)) error {
	return cluster.Errorf(cluster.KindRolloutFailed, "crashed", "web crashed")
}

func TestALinkFailsOnlyIfItsVariableIsReverted(t *testing.T) {
	for current, fails := range map[cluster.ReleaseVersion]bool{0: false, 1: true} {
		data := fakeData()
		data.Apps[0].Info.Current = current
		h, err := handlerOf(apitest.Services(&failingLink{apitest.Fake{Data: data}}))
		if err != nil {
			t.Fatal(err)
		}
		srv := httptest.NewServer(h)
		t.Cleanup(srv.Close)
		_, slave := openPTY(t)
		if err := startOn(t, slave, srv.URL, "link", "blog", "db").Wait(); (err != nil) != fails {
			t.Errorf("with the current release %d: %v", current, err)
		}
	}
}

// workingLink has links that need no deployment.
type workingLink struct{ apitest.Fake }

func (*workingLink) Link(_ context.Context, app cluster.AppName, _ api.CreateLink) (*api.DeployResult, error) {
	return &api.DeployResult{App: app}, nil
}

func TestOnlyALinkToADatabaseSaysThatVariablesFollow(t *testing.T) {
	for _, service := range []*cluster.Service{nil, {Kind: "postgres"}} {
		data := fakeData()
		data.Apps = append(data.Apps, apitest.App{Info: api.AppInfo{App: cluster.App{Name: "other", Service: service}}})
		h, err := handlerOf(apitest.Services(&workingLink{apitest.Fake{Data: data}}))
		if err != nil {
			t.Fatal(err)
		}
		srv := httptest.NewServer(h)
		t.Cleanup(srv.Close)
		run := startProgram(t, srv.URL, "links", "add", "blog", "other", "--replace")
		run.expect("blog can reach other")
		if output := run.said.String(); strings.Contains(output, "replaced database") != (service != nil) {
			t.Errorf("for the service %v, the output is %q", service, output)
		}
	}
}
