package server

import (
	"strings"
	"testing"
)

func TestTheDashboardShowsHowFarTemplatesWereChecked(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		u := signInToDashboard(newHost(t))
		page, err := readPage(u.web, "https://"+u.server.Addr().String()+"/new/template", "")
		if err != nil || !strings.Contains(page, "Tested with Gitea") || !strings.Contains(page, "Not run; compared with") {
			t.Errorf("%v\n%s", err, page)
		}
	})
}
