package cli

import (
	"context"
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api"
	"paas/api/apitest"
	"paas/cluster"
)

// sharedURL has an app that gets DATABASE_URL from its project.
type sharedURL struct{ apitest.Fake }

func (*sharedURL) Unlink(_ context.Context, app, _ cluster.AppName) (*api.DeployResult, error) {
	return &api.DeployResult{App: app}, nil
}

func (*sharedURL) ChangeConfig(_ context.Context, app cluster.AppName, _ api.ChangeConfig) (*api.DeployResult, error) {
	return &api.DeployResult{App: app}, nil
}

func (*sharedURL) Config(_ context.Context, app cluster.AppName) (*api.ConfigList, error) {
	return &api.ConfigList{App: app, Keys: []api.ConfigKey{{Key: "DATABASE_URL", Project: "shop"}, {Key: "LEVEL", Project: "shop"}}}, nil
}

func TestAnUnlinkNamesTheSharedValueThatItBringsIn(t *testing.T) {
	data := fakeData()
	info := &data.Apps[0].Info
	info.Project = &cluster.ProjectMember{Name: "shop", Service: "blog"}
	info.Links = []cluster.Link{{To: "db", Host: "db.internal", Variable: "DATABASE_URL"}}
	info.Config = map[string]cluster.Secret{"DATABASE_URL": {}}
	h, err := handlerOf(apitest.Services(&sharedURL{apitest.Fake{Data: data}}))
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewServer(h)
	t.Cleanup(srv.Close)
	for _, args := range [][]string{{"unlink", "blog", "db"}, {"unlink", "blog", "db", "--now"}} {
		master, slave := openPTY(t)
		if err := startOn(t, slave, srv.URL, args...).Wait(); err != nil {
			t.Fatal(err)
		}
		_ = slave.Close()
		printed, _ := io.ReadAll(master) // a closed terminal ends with an error
		if text := string(printed); !strings.Contains(text, "blog now gets the shared DATABASE_URL of project shop") || strings.Contains(text, "LEVEL") {
			t.Errorf("%v prints: %s", args, text)
		}
	}
}
