package projects_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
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
		"unless that address has settings":    {command: "API_URL=api:6379,password=p@ss", links: 1},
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

// rollBack rolls an app back, and returns the warnings of the preview that contain text.
func rollBack(h *servertest.Host, app cluster.AppName, text string) []string {
	h.T.Helper()
	preview, err := h.Client.Preview(h.T.Context(), app, api.PreviewRequest{Rollback: &api.Rollback{}})
	h.Must(err)
	h.Change(h.Client.Rollback(h.T.Context(), app, api.Rollback{}))
	return slices.DeleteFunc(preview.Warnings, func(warning string) bool { return !strings.Contains(warning, text) })
}

// If the address stayed, the earlier token would go to the other host.
func TestARollbackRestoresTheURLOfARemovedLinkWithItsTokenAndAWarning(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(separateNetworks + ", environment: {API_TOKEN: own}, x-paas: {links: {api: API_URL}}}")
		h.Apply(separateNetworks + ", environment: {API_TOKEN: vendor, API_URL: 'https://api.example.com'}}")
		got := rollBack(h, "shop-web", "API_URL")
		want := "API_URL will refer to shop-api, which is not linked; link it afterwards: paas links add shop-web shop-api"
		if !slices.Equal(got, []string{want}) {
			t.Errorf("the warnings are %q", got)
		}
		h.WantConfig("shop-web", "API_URL=http://shop-api.internal", "API_TOKEN=own")
	})
}

// linkedApps deploys web, and creates backend for it to link to.
func linkedApps(t *testing.T) *servertest.Host {
	h := servertest.NewHost(t)
	h.CreateApp("web")
	h.CreateApp("backend")
	h.MustDeploy("web", servertest.Procfile("web: ok\n"))
	return h
}

func TestARollbackRestoresTheVariableOfALinkThatHasAnotherAddress(t *testing.T) {
	for name, earlier := range map[string]string{
		"to the link":      "API_URL=http://backend.internal",
		"to a third party": "API_URL=https://api.example.org",
	} {
		t.Run(name, func(t *testing.T) {
			servertest.InBubble(t, func(t *testing.T) {
				h := linkedApps(t)
				h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "backend", Variable: "API_URL"}))
				h.Configure("web", earlier, "API_TOKEN=earlier")
				h.Configure("web", "API_URL=https://api.example.com", "API_TOKEN=vendor")
				if got := rollBack(h, "web", "API_URL"); len(got) != 0 {
					t.Errorf("the warnings are %q", got)
				}
				h.WantConfig("web", earlier, "API_TOKEN=earlier")
				if got := rollBack(h, "web", "API_URL"); len(got) != 0 {
					t.Errorf("the warnings of the undo are %q", got)
				}
				h.WantConfig("web", "API_URL=https://api.example.com", "API_TOKEN=vendor")
			})
		})
	}
}

func TestARetryOverridesTheVariableOfALinkAgain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := linkedApps(t)
		h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "backend", Variable: "API_URL"}))
		h.Configure("web", "NEEDED=1")
		h.MustDeploy("web", servertest.Procfile("web: needs NEEDED\n"))
		_, err := h.Client.ChangeConfig(t.Context(), "web", api.ChangeConfig{
			Set: servertest.Assignments("API_URL=https://api.example.com", "API_TOKEN=vendor").Set, Unset: []string{"NEEDED"}})
		h.Must(err)
		retry := api.Rollback{To: h.Deployment("web").Release, Again: true, Config: new(servertest.Assignments("NEEDED=1"))}
		h.Change(h.Client.Rollback(t.Context(), "web", retry))
		h.WantConfig("web", "API_URL=https://api.example.com", "API_TOKEN=vendor")
	})
}

// If the link's address stayed, its app would get the token that is meant for another.
func TestAnUndoOrARetryRestoresAPrivateAddressWithItsToken(t *testing.T) {
	changes := map[string]func(h *servertest.Host, change api.ChangeConfig){
		"undo": func(h *servertest.Host, change api.ChangeConfig) {
			h.Change(h.Client.ChangeConfig(h.T.Context(), "web", change))
			rollBack(h, "web", "")
			rollBack(h, "web", "")
		},
		"retry": func(h *servertest.Host, change api.ChangeConfig) {
			res, err := h.Client.ChangeConfig(h.T.Context(), "web", change)
			h.Must(err)
			h.Must(h.Client.CancelDeployment(h.T.Context(), "web", res.Deployment))
			h.Change(h.Client.Rollback(h.T.Context(), "web", api.Rollback{To: h.Deployment("web").Release, Again: true}))
		},
	}
	for name, changeAndRestore := range changes {
		for _, address := range []string{"other.internal", "backend.internal:8080"} {
			servertest.RunInBubble(t, name+" of "+address, func(t *testing.T) {
				h := linkedApps(t)
				h.CreateApp("other")
				h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "other"}))
				h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "backend", Variable: "API_URL"}))
				h.Configure("web", "AUTH_TOKEN=first")
				changeAndRestore(h, servertest.Assignments("API_URL=http://"+address, "AUTH_TOKEN=second"))
				h.WantConfig("web", "API_URL=http://"+address, "AUTH_TOKEN=second")
			})
		}
	}
}

// The variable still belongs to the first link.
func TestARetryKeepsAVariableThatAnotherLinkFailedToTake(t *testing.T) {
	for name, unlink := range map[string]bool{"while it is linked": false, "after it was removed": true} {
		servertest.RunInBubble(t, name, func(t *testing.T) {
			h := linkedApps(t)
			h.CreateApp("other")
			h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "backend", Variable: "API_URL"}))
			res, err := h.Client.Link(t.Context(), "web", api.CreateLink{To: "other", Variable: "API_URL", Replace: true})
			h.Must(err)
			h.Must(h.Client.CancelDeployment(t.Context(), "web", res.Deployment))
			failed := h.Deployment("web")
			if unlink {
				h.Must(servertest.ErrorOf(h.Client.Unlink(t.Context(), "web", "other")))
			}
			h.Change(h.Client.Rollback(t.Context(), "web", api.Rollback{To: failed.Release, Again: true}))
			h.WantConfig("web", "API_URL=http://backend.internal")
		})
	}
}

// Unlike a command, a file can change a link together with its token.
func TestTheRetryOfAnApplyRestoresTheURLOfAnotherLinkWithItsToken(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		file := func(to, command string) string {
			return "services:\n  api: {image: app}\n  other: {image: app}\n  web: {image: app, command: " + command +
				", environment: {AUTH_TOKEN: " + to + "}, x-paas: {links: {" + to + ": API_URL}}}"
		}
		h.Apply(file("api", "ok"))
		if h.ApplySteps(h.Translate(file("other", "needs NEEDED")), 9) == nil {
			t.Fatal("the apply has succeeded")
		}
		retry := api.Rollback{To: h.Deployment("shop-web").Release, Again: true, Config: new(servertest.Assignments("NEEDED=1"))}
		h.Change(h.Client.Rollback(t.Context(), "shop-web", retry))
		h.WantConfig("shop-web", "API_URL=http://shop-other.internal", "AUTH_TOKEN=other")
		info, err := h.Client.App(t.Context(), "shop-web")
		h.Must(err)
		for _, l := range info.Links {
			if (l.Variable == "API_URL") != (l.To == "shop-other") {
				t.Errorf("the links are %+v", info.Links)
			}
		}
		h.Apply(file("other", "needs NEEDED"))
		h.WantConfig("shop-web", "API_URL=http://shop-other.internal", "AUTH_TOKEN=other")
	})
}

func TestTheFixOfARefusedLinkKeepsItsVariable(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := linkedApps(t)
		h.Configure("web", "API_URL=https://api.example.com")
		_, err := h.Client.Link(t.Context(), "web", api.CreateLink{To: "backend", Variable: "API_URL"})
		refusal, ok := errors.AsType[*cluster.Error](err)
		if !ok || !strings.Contains(refusal.Hint, "paas links add web backend --as API_URL --replace") {
			t.Errorf("the error is %#v", err)
		}
	})
}

func TestARollbackRemovesAnAddressThatWasSetInTheVariableOfALaterLink(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := linkedApps(t)
		h.Configure("web", "API_TOKEN=earlier")
		h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "backend", Variable: "API_URL"}))
		h.Configure("web", "API_URL=https://api.example.com", "API_TOKEN=vendor")
		h.Change(h.Client.Rollback(t.Context(), "web", api.Rollback{To: 2}))
		if config := h.ConfigOf("web"); config["API_URL"] != "" || config["API_TOKEN"] != "earlier" {
			t.Errorf("the variables are %v", config)
		}
	})
}

const (
	separated   = "only one of API_URL and API_TOKEN returns to v2, so the app may send the credential to the wrong host"
	misdirected = separated + "; to avoid that, keep the current variables"
)

func TestARollbackWarnsIfACredentialReturnsWithoutItsAddress(t *testing.T) {
	const vendor = "API_URL=https://api.example.com "
	for name, c := range map[string]struct {
		earlier           string
		keepConfig, warns bool
	}{
		"with a token":                  {earlier: vendor + "API_TOKEN=vendor", warns: true},
		"with a default address":        {earlier: "API_TOKEN=vendor", warns: true},
		"not with --keep-config":        {earlier: vendor + "API_TOKEN=vendor", keepConfig: true},
		"not with the same token":       {earlier: vendor + "API_TOKEN=own"},
		"not with a setting":            {earlier: vendor + "API_TIMEOUT=5"},
		"not with another host's token": {earlier: vendor + "MAIL_TOKEN=mail"},
		"not with the link's address":   {earlier: "API_URL=http://backend.internal/v1 API_TOKEN=vendor"},
	} {
		servertest.RunInBubble(t, name, func(t *testing.T) {
			h := linkedApps(t)
			h.Configure("web", strings.Fields(c.earlier)...)
			h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "backend", Variable: "API_URL", Replace: true}))
			h.Configure("web", "API_TOKEN=own")
			p, err := h.Client.Preview(t.Context(), "web", api.PreviewRequest{Rollback: &api.Rollback{To: 2, KeepConfig: c.keepConfig}})
			h.Must(err)
			if slices.Equal(p.Warnings, []string{misdirected}) != c.warns || !c.warns && p.Warnings != nil {
				t.Errorf("the warnings are %q", p.Warnings)
			}
		})
	}
}

// A variable that a command needs returns even if the others are kept.
func TestARollbackAdvisesToKeepTheVariablesOnlyIfThatHelps(t *testing.T) {
	for name, keep := range map[string]bool{"without --keep-config": false, "with --keep-config": true} {
		servertest.RunInBubble(t, name, func(t *testing.T) {
			h := servertest.NewHost(t)
			h.CreateApp("web")
			h.CreateApp("backend")
			h.MustDeploy("web", servertest.Procfile("web: ok --token "+cluster.Reference("API_TOKEN")+"\n"))
			h.Configure("web", "API_URL=https://api.example.com", "API_TOKEN=vendor")
			h.MustDeploy("web", servertest.Procfile("web: ok\n"))
			h.Change(h.Client.ChangeConfig(t.Context(), "web", api.ChangeConfig{Unset: []string{"API_TOKEN"}}))
			h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "backend", Variable: "API_URL", Replace: true}))
			p, err := h.Client.Preview(t.Context(), "web", api.PreviewRequest{Rollback: &api.Rollback{To: 2, KeepConfig: keep}})
			h.Must(err)
			if !slices.Equal(p.Warnings, []string{separated}) {
				t.Errorf("the warnings are %q", p.Warnings)
			}
			wantRefusalWithoutCommand(h, api.Rollback{To: 2, KeepConfig: keep})
		})
	}
}

// wantRefusalWithoutCommand requires that an agent is refused a rollback of web, and is referred only to a user.
func wantRefusalWithoutCommand(h *servertest.Host, in api.Rollback) {
	h.T.Helper()
	_, err := h.As(h.AgentToken(h.Client, cluster.RestrictionAgent)).Rollback(h.T.Context(), "web", in)
	refusal, ok := errors.AsType[*cluster.Error](err)
	if !ok || !strings.Contains(refusal.Reason, "wrong host") || len(refusal.AllFixes()) != 1 {
		h.T.Errorf("the error is %#v", err)
	}
}

func TestAnAgentCannotSeparateACredentialFromItsAddressInARetry(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := linkedApps(t)
		h.Configure("web", "API_URL=https://api.example.com", "API_TOKEN=vendor")
		res, err := h.Client.ChangeConfig(t.Context(), "web", servertest.Assignments("API_URL=https://api.example.org"))
		h.Must(err)
		h.Must(h.Client.CancelDeployment(t.Context(), "web", res.Deployment))
		failed := h.Deployment("web").Release
		h.Configure("web", "API_TOKEN=rotated")
		wantRefusalWithoutCommand(h, api.Rollback{To: failed, Again: true, KeepChanged: true})
	})
}

// Frameworks put these variables into the pages, and their first word says nothing about a host.
func TestARollbackDoesNotWarnOfPublicVariables(t *testing.T) {
	for url, key := range map[string]string{"NUXT_API_URL": "NUXT_PUBLIC_MAPS_KEY", "NUXT_PUBLIC_API_URL": "NUXT_SESSION_PASSWORD"} {
		servertest.RunInBubble(t, key, func(t *testing.T) {
			h := linkedApps(t)
			h.Configure("web", key+"=earlier")
			h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "backend", Variable: url}))
			h.Configure("web", key+"=rotated")
			p, err := h.Client.Preview(t.Context(), "web", api.PreviewRequest{Rollback: &api.Rollback{To: 2}})
			h.Must(err)
			if p.Warnings != nil {
				t.Errorf("the warnings are %q", p.Warnings)
			}
		})
	}
}

func TestARetryDoesNotWarnOfTheAddressOrCredentialThatItSets(t *testing.T) {
	for _, fix := range []string{"API_TOKEN=corrected", "API_TOKEN=own", "API_URL=https://api.example.net"} {
		servertest.RunInBubble(t, fix, func(t *testing.T) {
			h := linkedApps(t)
			h.Configure("web", "API_URL=https://api.example.com", "API_TOKEN=vendor")
			_, _, err := h.Deploy("web", servertest.Procfile("web: needs ABSENT\n"))
			servertest.WantKind(t, err, cluster.KindRolloutFailed, "rollout.crashed")
			h.Configure("web", "API_URL=https://api.example.org", "API_TOKEN=own")
			retry := &api.Rollback{To: 3, Again: true, Config: new(servertest.Assignments(fix))}
			p, err := h.Client.Preview(t.Context(), "web", api.PreviewRequest{Rollback: retry})
			h.Must(err)
			if p.Warnings != nil {
				t.Errorf("the warnings are %q", p.Warnings)
			}
		})
	}
}

// An agent removes no variables, so those that were added later stay.
func TestAnAgentCannotSeparateACredentialFromItsAddressInARollback(t *testing.T) {
	for earlier, refused := range map[string]bool{
		"API_URL=https://api.example.org":             true,
		"API_TOKEN=earlier":                           true,
		"API_URL=https://api.example.com/v1":          false,
		"API_URL=https://user:secret@api.example.org": false,
	} {
		servertest.RunInBubble(t, earlier, func(t *testing.T) {
			h := linkedApps(t)
			h.Configure("web", earlier)
			h.Configure("web", "API_URL=https://api.example.com", "API_TOKEN=vendor")
			agent := h.As(h.AgentToken(h.Client, cluster.RestrictionAgent))
			res, err := agent.Rollback(t.Context(), "web", api.Rollback{})
			if !refused {
				h.Change(res, err)
				h.WantConfig("web", earlier)
				return
			}
			refusal, ok := errors.AsType[*cluster.Error](err)
			if !ok || refusal.Kind != cluster.KindForbidden || !strings.HasSuffix(refusal.Reason, misdirected) ||
				!strings.Contains(refusal.Hint, "paas rollback v2 -a web --keep-config") {
				t.Fatalf("the error is %#v", err)
			}
			h.Change(agent.Rollback(t.Context(), "web", api.Rollback{To: 2, KeepConfig: true}))
			h.WantConfig("web", "API_URL=https://api.example.com", "API_TOKEN=vendor")
		})
	}
}

func TestARollbackWarnsOnlyOfAddressesThatTheAppCannotReach(t *testing.T) {
	for name, c := range map[string]struct {
		app            cluster.AppName
		earlier, later string
		warnings       int
	}{
		"the private host of an app": {"shop-api", "PEER=http://shop-web.internal", "PEER=https://example.com", 1},
		"the name of a service":      {"shop-api", "PEER=http://web:8080", "PEER=https://example.com", 1},
		"that name as a host":        {"shop-api", "PEER_HOST=web", "PEER_HOST=example.com", 1},
		"that name as a word":        {"shop-api", "PEER_ROLE=web", "PEER_ROLE=worker", 0},
		"a linked service":           {"shop-web", "PEER=http://api:8080", "PEER=https://example.com", 0},
		"the app itself":             {"shop-api", "PEER=http://shop-api.internal", "PEER=https://example.com", 0},
		"the same host":              {"shop-api", "PEER=http://shop-web.internal/v1", "PEER=http://shop-web.internal/v2", 0},
		"another kind of host":       {"shop-api", "PEER=http://host.docker.internal", "PEER=https://example.com", 0},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.InBubble(t, func(t *testing.T) {
				h := servertest.NewHost(t)
				h.Apply(linkAcrossNetworks)
				h.Configure(c.app, c.earlier)
				h.Configure(c.app, c.later)
				if got := rollBack(h, c.app, "PEER"); len(got) != c.warnings {
					t.Errorf("the warnings are %q", got)
				}
				h.WantConfig(c.app, c.earlier)
			})
		})
	}
}

func TestARollbackKnowsTheHostOfALinkAfterARename(t *testing.T) {
	for name, c := range map[string]struct {
		unlinks, relinks bool
		want             []string
	}{
		"that has stayed":      {},
		"that was removed":     {true, false, []string{"PEER will refer to backend, which is not linked; link it afterwards: paas links add web backend"}},
		"that was added again": {true, true, []string{"PEER will refer to a host name that the link to backend does not have"}},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.InBubble(t, func(t *testing.T) {
				h := servertest.NewHost(t)
				h.CreateApp("web")
				h.CreateApp("service")
				h.MustDeploy("web", servertest.Procfile("web: ok\n"))
				h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "service"}))
				_, err := h.Client.RenameApp(t.Context(), "service", api.RenameApp{Name: "backend"})
				h.Must(err)
				if c.unlinks {
					h.Change(h.Client.Unlink(t.Context(), "web", "backend"))
				}
				if c.relinks {
					h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "backend"}))
				}
				h.Configure("web", "PEER=http://service.internal")
				h.Configure("web", "PEER=https://example.com")
				if got := rollBack(h, "web", "PEER"); !slices.Equal(got, c.want) {
					t.Errorf("the warnings are %q", got)
				}
			})
		})
	}
}

func TestARollbackKnowsBothNamesOfARenamedDatabase(t *testing.T) {
	for _, host := range []string{"db.internal", "cache.internal"} {
		servertest.RunInBubble(t, host, func(t *testing.T) {
			h := servertest.NewHostWithDatabases(t)
			h.Must(servertest.ErrorOf(h.Client.CreateService(t.Context(), api.CreateService{Kind: "valkey", Name: "db", Plan: "tiny"}, nil)))
			h.CreateApp("web")
			h.MustDeploy("web", servertest.Procfile("web: ok\n"))
			h.Configure("web", "PEER_HOST="+host)
			h.Change(h.Client.Link(t.Context(), "web", api.CreateLink{To: "db"}))
			h.Must(servertest.ErrorOf(h.Client.RenameApp(t.Context(), "db", api.RenameApp{Name: "cache"})))
			h.Change(h.Client.ChangeConfig(t.Context(), "web", api.ChangeConfig{Unset: []string{"PEER_HOST"}}))
			if got := rollBack(h, "web", "PEER_HOST"); len(got) != 0 {
				t.Errorf("the warnings are %q", got)
			}
			h.WantConfig("web", "PEER_HOST="+host)
		})
	}
}

func TestTheRollbackOfAReviewAppSuggestsNoLink(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const review = "shop-web-br-topic"
		h := servertest.NewHost(t)
		h.Apply(separateNetworks + "}")
		h.Must(h.AddBranch("shop-web", "topic"))
		h.ReviewTopic("shop-web")
		h.Configure(review, "PEER=http://shop-api.internal")
		h.Configure(review, "PEER=https://example.com")
		if got := rollBack(h, review, "PEER"); !slices.Equal(got, []string{"PEER will refer to shop-api, which is not linked"}) {
			t.Errorf("the warnings are %q", got)
		}
	})
}
