package projects_test

import (
	"strings"
	"testing"

	"paas/api"
	"paas/server/servertest"
)

// separateNetworks is a file whose service web cannot reach api. The settings of web are left open.
const separateNetworks = "networks: {a: , b: }\nservices:\n  api: {image: app, networks: [a]}\n  web: {image: app, networks: [b]"

const linkAcrossNetworks = separateNetworks + ", x-paas: {links: {api: API_URL}}}"

func TestALinkToAnotherNetworkLeavesWithTheFile(t *testing.T) {
	ways := map[string]func(*servertest.Host, api.Project) error{
		"in a task": func(h *servertest.Host, p api.Project) error {
			return h.RunTask(h.Client, api.TaskStep{Project: &api.TaskProject{Project: p}})
		},
		"in steps": func(h *servertest.Host, p api.Project) error { return h.ApplySteps(p, 1000) },
	}
	cases := map[string]struct {
		command, settings string
		links             int
		warns             bool
	}{
		"with its variable":                   {},
		"if the file sets another URL":        {settings: ", environment: {API_URL: 'https://api.example.com'}"},
		"with a note if that URL leads there": {settings: ", environment: {API_URL: 'http://api/v2'}", warns: true},
		"if the variable leads elsewhere":     {command: "API_URL=https://api.example.com"},
		"if only the user has its name":       {command: "API_URL=https://api:secret@api.example.com"},
		"unless a command's URL leads there":  {command: "API_URL=http://api:8080/users/@me", links: 1},
		"unless that URL has a login":         {command: "API_URL=http://user:a^b@api:8080", links: 1},
		"unless the service depends on it":    {settings: ", depends_on: [api]", links: 1},
	}
	for way, apply := range ways {
		for name, c := range cases {
			t.Run(way+"/"+name, func(t *testing.T) {
				servertest.InBubble(t, func(t *testing.T) {
					h := servertest.NewHost(t)
					h.Apply(linkAcrossNetworks)
					if c.command != "" {
						h.Configure("shop-web", c.command)
					}
					file := separateNetworks + c.settings + "}"
					if _, plan := h.Plan(h.Translate(file)); strings.Contains(plan, "web can no longer connect") != c.warns {
						t.Errorf("the plan is %s", plan)
					}
					h.Must(apply(h, h.Translate(file)))
					h.WantNoChanges(file)
					if c.command != "" {
						h.WantConfig("shop-web", c.command)
					}
					if links := h.Server.Store.State().LookupApp("shop-web").Links; len(links) != c.links {
						t.Errorf("the links are %+v", links)
					}
				})
			})
		}
	}
}

func TestARollbackDoesNotRestoreTheURLOfARemovedLink(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(linkAcrossNetworks)
		h.Apply(separateNetworks + ", environment: {API_URL: 'https://api.example.com'}}")
		h.Change(h.Client.Rollback(t.Context(), "shop-web", api.Rollback{}))
		h.WantConfig("shop-web", "API_URL=https://api.example.com")
	})
}

func TestARollbackRestoresOtherPrivateURLs(t *testing.T) {
	for name, c := range map[string]struct{ earlier, later string }{
		"of the app itself":       {"URL=http://shop-api.internal", "URL=https://example.com"},
		"with the same host":      {"URL=http://shop-web.internal/v1", "URL=http://shop-web.internal/v2"},
		"of another kind of host": {"URL=http://host.docker.internal", "URL=https://example.com"},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.InBubble(t, func(t *testing.T) {
				h := servertest.NewHost(t)
				h.Apply(linkAcrossNetworks)
				h.Configure("shop-api", c.earlier)
				h.Configure("shop-api", c.later)
				h.Change(h.Client.Rollback(t.Context(), "shop-api", api.Rollback{}))
				h.WantConfig("shop-api", c.earlier)
			})
		})
	}
}
