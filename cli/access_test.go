package cli

import (
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestAccessInvitesOnlyAUserWhoCannotLogIn(t *testing.T) {
	for tokens, invited := range []bool{true, false} {
		data := fakeData()
		data.Users = []api.UserInfo{{User: cluster.User{Name: "ci-user"}, Tokens: tokens}}
		h, err := handlerWith(data)
		if err != nil {
			t.Fatal(err)
		}
		srv := httptest.NewServer(h)
		defer srv.Close()
		b := &bench{t: t, root: verbs(), env: map[string]string{"PAAS_SERVER": srv.URL, "PAAS_TOKEN": fakeToken, "PAAS_HOME": t.TempDir()}}
		code, output := b.run(strings.Fields("access add ci-user --role viewer -a blog"))
		if code != 0 || strings.Contains(output, "sign in to the dashboard with this link") != invited {
			t.Errorf("with %d tokens: exit %d\n%s", tokens, code, output)
		}
	}
}
