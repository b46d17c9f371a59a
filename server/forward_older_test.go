package server

import (
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api/rest"
	"paas/cluster"
)

func TestARouteThatAnOlderLeaderLacksNamesTheServerToUpgrade(t *testing.T) {
	for _, c := range []struct {
		code  string
		level int
		named bool
	}{{"route", 3, true}, {"method", 3, true}, {"app", 3, false}, {"route", cluster.FeatureLevel, false}} {
		w := httptest.NewRecorder()
		rest.WriteProblem(w, cluster.NotFound(c.code, "no such thing"), "")
		sent, resp := w.Body.String(), w.Result()
		resp.ContentLength = int64(len(sent))
		if err := explainOlderLeader(resp, &cluster.Node{Name: "h1", Version: "v1", FeatureLevel: c.level}); err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		named := strings.Contains(string(body), "upgrade h1") && strings.Contains(string(body), `"code":"`+c.code+`"`)
		if err != nil || named != c.named || !named && string(body) != sent || resp.ContentLength != int64(len(body)) {
			t.Errorf("%+v: got %s, %v", c, body, err)
		}
	}
}
