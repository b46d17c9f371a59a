package githubapp

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"paas/cluster"
)

const (
	maxRepositories = 1000
	// pageSize keeps a response, which has about 6 KB for each repository, well below the client's limit.
	pageSize = 50
)

func (m *Manager) GitHubRepositories(ctx context.Context) ([]string, error) {
	a, err := appIn(m.Store.State())
	if err != nil {
		return nil, err
	}
	jwt, err := m.signJWT(a, time.Now())
	if err != nil {
		return nil, err
	}
	var installations []struct {
		ID          int64   `json:"id"`
		SuspendedAt *string `json:"suspended_at"`
	}
	_, err = m.call(ctx, request{server: a.URL, method: http.MethodGet, jwt: jwt, path: "/app/installations"}, &installations)
	all := []string{}
	for _, i := range installations {
		if err == nil && i.SuspendedAt == nil {
			all, err = m.appendRepositories(ctx, all, a.URL, jwt, i.ID)
		}
	}
	slices.Sort(all)
	return all, err
}

// appendRepositories lists one installation, with a token that can read nothing but metadata.
func (m *Manager) appendRepositories(ctx context.Context, all []string, server string, jwt cluster.Redacted, id int64) ([]string, error) {
	var made struct {
		Token cluster.Redacted `json:"token"`
	}
	_, err := m.call(ctx, request{server: server, method: http.MethodPost, jwt: jwt,
		body: map[string]any{"permissions": map[string]string{"metadata": "read"}},
		path: fmt.Sprintf("/app/installations/%d/access_tokens", id)}, &made)
	for page := 1; err == nil && len(all) < maxRepositories; page++ {
		var list struct {
			Repositories []struct {
				FullName string `json:"full_name"`
			} `json:"repositories"`
		}
		_, err = m.call(ctx, request{server: server, method: http.MethodGet, jwt: made.Token,
			path: fmt.Sprintf("/installation/repositories?per_page=%d&page=%d", pageSize, page)}, &list)
		for _, r := range list.Repositories {
			all = append(all, server+"/"+r.FullName+".git")
		}
		if len(list.Repositories) < pageSize {
			break
		}
	}
	return all, err
}
